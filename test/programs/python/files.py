# python.md: uploads, result files and a sweep.
# stderr is checked.
from pathlib import Path

from witan_cluster import Client

client = Client()
Path("words").write_text("b\na\n")
job = client.submit("mkdir out; sort words >out/sorted", upload=".", download="out")
job.wait(check=True)
print(job.read("out/sorted"))
job.fetch("results")
Path("results/out/sorted").write_text("edited\n")
job.fetch("results", overwrite=True)
job.delete_results()

sweep = client.submit(["sh", "-c", "echo $COLUMN_alpha >$1", "sh", "{alpha}.txt"], each={"alpha": [0.1, 0.2]},
                      download="*.txt")
sweep.wait(check=True)
sweep.fetch("sweep")
