# python.md: running commands, following them, and looking up jobs and nodes.
# stderr is checked.
from witan_cluster import Client

client = Client()
result = client.run(["echo", "$HOME"])
print(result.succeeded, result.exit_code, result.stdout, result.stderr)
result = client.run("tac; echo $COLOUR >&2", stdin=b"1\n2\n", env={"COLOUR": "red"}, name="python-commands")
print(result.stdout, result.stderr)
print(result.job.status()["state"], len(list(client.jobs(name="python-commands"))))

job = client.submit("seq 3", after_ok=[result.job], timeout=600, key="python-commands")
print(b"".join(data for stream, data in job.follow()))
job.wait(check=True)
print(client.job(job.id).logs())
print(sorted(worker["name"] for worker in client.workers()), sorted(member["name"] for member in client.members()))
print(client.request("GET", "/v1/whoami")["role"])
