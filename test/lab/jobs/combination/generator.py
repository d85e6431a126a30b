"""Seeded jobs that cover every pair of values, chosen greedily as in AETG.

Each pair is covered by the best kind of job that can have it: one that runs its command, else one that is accepted
but inert, else one that is refused. A refusal or a noop therefore hides no other pair.
"""
import collections
import functools
import itertools
import random

from .dimensions import ATTRIBUTES, DIMENSIONS
from .rules import IMPOSSIBLE, INERT, REFUSED, reasons

FORBIDDEN = {"running": IMPOSSIBLE + REFUSED + INERT, "inert": IMPOSSIBLE + REFUSED, "refused": IMPOSSIBLE}
DEFAULTS = {name: values[0] for name, values in DIMENSIONS.items()}


def complete(fixed, rules):
    """A job with these values that matches none of the rules, or None if there is no such job."""
    job = {**DEFAULTS, **fixed}
    broken = next((rule for rule in rules if rule.matches(job)), None)
    if not broken:
        return job
    for name, excluded in broken.conditions.items():
        if name in fixed:
            continue
        for value in DIMENSIONS[name]:
            if value not in excluded and (job := complete({**fixed, name: value}, rules)):
                return job
    return None


def kind_of(job):
    return next(kind for kind, rules in FORBIDDEN.items() if not reasons(rules, job))


def pairs_of(job):
    return itertools.combinations(((name, job[name]) for name in DIMENSIONS), 2)


@functools.cache
def all_pairs():
    """Every pair, with the kind of job that must cover it, or "impossible"."""
    kinds = {}
    for names in itertools.combinations(DIMENSIONS, 2):
        for values in itertools.product(*(DIMENSIONS[name] for name in names)):
            pair = tuple(zip(names, values))
            kinds[pair] = next((kind for kind, rules in FORBIDDEN.items() if complete(dict(pair), rules)), "impossible")
    return kinds


def uncovered(jobs):
    missing = {pair: kind for pair, kind in all_pairs().items() if kind != "impossible"}
    for job in jobs:
        kind = kind_of(job)
        for pair in pairs_of(job):
            if missing.get(pair) == kind:
                del missing[pair]
    return missing


def extend(fixed, rules, rng, partners):
    """Choose the other values. `partners` maps each (name, value) to those that it has yet to meet."""
    fixed = dict(fixed)
    # Chosen late, the route would nearly always be the one that has the most attributes.
    for name in ["route", "ending", *rng.sample(list(DIMENSIONS), len(DIMENSIONS))]:
        if name in fixed:
            continue
        values = rng.sample(DIMENSIONS[name], len(DIMENSIONS[name]))
        values.sort(key=lambda value: -len(partners.get((name, value), set()) & fixed.items()))
        if name == "exclusive":  # such jobs cannot share a batch, so make as few as possible
            values = DIMENSIONS[name]
        fixed[name] = next(value for value in values if complete({**fixed, name: value}, rules))
    return {**DEFAULTS, **fixed}


def cover(kind, rng):
    pairs = [pair for pair, best in all_pairs().items() if best == kind]
    rng.shuffle(pairs)
    # The pairs of large dimensions need the most jobs, which can cover the other pairs on the way.
    pairs.sort(key=lambda pair: (("exclusive", True) not in pair, -sum(len(DIMENSIONS[name]) for name, _ in pair)))
    partners = collections.defaultdict(set)
    for first, second in pairs:
        partners[first].add(second)
        partners[second].add(first)
    for pair in pairs:
        if pair[1] not in partners[pair[0]]:
            continue
        if kind == "refused":  # further attributes could give it a second reason
            job = complete(dict(pair), IMPOSSIBLE)
        else:
            job = extend(pair, FORBIDDEN[kind], rng, partners)
        for first, second in pairs_of(job):
            partners[first].discard(second)
            partners[second].discard(first)
        yield job


def refusals_by_route():
    """Each refusal, as the only one of its job, on every route that can express it."""
    for rule, route in itertools.product(REFUSED, DIMENSIONS["route"]):
        fixed = {name: values[0] for name, values in rule.conditions.items()}
        job = complete({**fixed, "route": route}, IMPOSSIBLE + [other for other in REFUSED if other is not rule])
        if job and rule.matches(job):
            yield job


def simple_jobs(rng):
    """Pairwise jobs have half of all attributes, so nearly all of them need a helper process. These have few."""
    features = [{}, {"image": True}, {"nodes": 2}, {"checkpoint": "state", "retries": 1}]
    for ending, fixed in itertools.product(DIMENSIONS["ending"], features):
        yield complete({**fixed, "ending": ending, "account": rng.choice(DIMENSIONS["account"])}, FORBIDDEN["running"])


def pairwise(seed):
    rng = random.Random(seed)
    jobs = [job for kind in FORBIDDEN for job in cover(kind, rng)]
    jobs += simple_jobs(rng)
    return jobs + [job for job in refusals_by_route() if job not in jobs]


def random_job(rng, **fixed):
    """A job that runs its command, with anything from no attributes to half of them."""
    sparseness = rng.random()
    for name in ATTRIBUTES:
        unset = {name: DEFAULTS[name], **fixed}
        if rng.random() < sparseness and complete(unset, FORBIDDEN["running"]):
            fixed = unset
    return extend(fixed, FORBIDDEN["running"], rng, {})
