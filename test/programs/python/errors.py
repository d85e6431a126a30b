# python.md: the exceptions for a failed job and a refused request.
# stderr is checked.
from witan_cluster import ApiError, Client, JobError, WitanError

client = Client()
try:
    client.submit("exit 3").wait(check=True)
except JobError as error:
    print("JobError", isinstance(error, WitanError))
for route in "/v1/jobs/n999999", "/v1/audit":
    try:
        client.request("GET", route)
    except ApiError as error:
        print("ApiError", error.code)

job = client.submit("true", constraints=["disk=none"])
job.cancel()
job.wait()
print(job.status()["state"])
