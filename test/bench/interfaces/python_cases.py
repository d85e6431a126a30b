"""The cases of the Python package. python_client.py evaluates each expression, in a process of its own."""
from functools import partial

from case import Case, Kind

call = partial(Case, kind=Kind.PYTHON)

CASES = [
    call("Client: Client('local').workers()", node="scheduler", shows="w1"),
    call("Client.close: client.close()"),
    call("Client.submit: client.submit('true', name='$name', constraints=['disk=tape'])", shows="[0-9a-f]{8}"),
    call("Client.submit: client.submit('true', name='$name', constraints=['disk=tape'], upload='$tree')"),
    call("Client.submit: client.submit('true', name='$name', constraints=['disk=tape'], each_row='$table')"),
    call("Client.run: client.run('echo ran').stdout", shows="ran"),
    call("Client.run: client.run('seq ${size}000').stdout", shows="${size}000"),
    call("Client.job: client.job('$queued_job')", shows="$queued_job"),
    call("Client.jobs: list(client.jobs())", shows="align"),
    call("Client.jobs: list(client.jobs(name='$name'))", given="$queued_job", shows="$name"),
    call("Client.status: client.status($queued_jobs_json)", shows="$name"),
    call("Client.wait: client.wait($kept_jobs_json, check=True)", shows="'ended': True"),
    call("Client.cancel: client.cancel($queued_jobs_json)", leaves_state="cancelled"),
    call("Client.members: client.members()", shows="w1"),
    call("Client.workers: client.workers()", shows="w1"),
    call("Client.events: list(client.events())", shows="w1"),
    call("Client.request: client.request('GET', '/v1/status')", shows="s1"),
    call("Job.status: client.job('$queued_job').status()", shows="$name"),
    call("Job.wait: client.job('$ended_array').wait(check=True)", shows="'ended': True"),
    call("Job.cancel: client.job('$queued_array').cancel()", leaves_state="cancelled"),
    call("Job.logs: client.job('$job_with_log').logs()", shows="last line"),
    call("Job.logs: client.job('$ended_array').logs()", shows="element $size"),
    call("Job.outputs: list(client.job('$ended_array').outputs())", shows="element $size"),
    call("Job.follow: list(client.job('$job_with_log').follow())", shows="last line"),
    call("Job.follow: list(client.job('$ended_array').follow())", shows="element $size"),
    call("Job.fetch: client.job('$job_with_files').fetch()", leaves="out/$size"),
    call("Job.fetch: client.job('$ended_array').fetch()", leaves="$size.out", fetches_files=True),
    call("Job.read: client.job('$job_with_files').read('out/1')", shows="1"),
    call("Job.delete_results: client.job('$ended_array').delete_results()"),
    call("Executor: Executor(client=client, upload='$tree').submit(abs, -7).result()", shows="^7"),
    call("Executor.submit: Executor(client=client).submit(len, bytes(${size}0000)).result()", shows="^${size}0000"),
    call("Executor.map: list(Executor(4, client=client).map(abs, range(${size}00)))", shows="99]"),
    call("Executor.shutdown: Executor(client=client).shutdown()"),
]
