# python.md: functions on the cluster, their output and their exceptions.
# stderr is checked.
import os

from witan_cluster import Executor, ProcessError

with Executor(max_workers=2, env={"COLOUR": "red"}) as pool:
    print(pool.submit(pow, 2, 10).result())
    print(sum(pool.map(lambda n: n * n, range(1000))))
    future = pool.submit(lambda: print(os.environ["COLOUR"]))
    print(future.result(), future.job.logs())
    print(type(pool.submit(divmod, 1, 0).exception()).__name__)
    print(isinstance(pool.submit(os._exit, 1).exception(), ProcessError))
