"""All cases, in the order in which they run."""
import command_cases
import python_cases
import route_cases
import slurm_cases
from case import Case

CASES = sorted(command_cases.CASES + slurm_cases.CASES + route_cases.CASES + python_cases.CASES,
               key=lambda case: case.stage)
NOT_RUN = command_cases.NOT_RUN | slurm_cases.NOT_RUN | route_cases.NOT_RUN


def select(texts: list[str]) -> list[Case]:
    """The cases whose line contains one of the texts; without texts, all."""
    return [case for case in CASES if not texts or any(text in case.line for text in texts)]
