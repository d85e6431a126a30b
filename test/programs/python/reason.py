# python.md: a failed job's result has a reason, and the package prints nothing of its own.
# stderr is checked.
from witan_cluster import Client

result = Client().run("echo partial; exit 4")
print(result.succeeded, result.exit_code, result.stdout)
print("has a reason:", isinstance(result.reason, str) and result.reason != "")
