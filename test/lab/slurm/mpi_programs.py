"""Real MPI libraries for the labs: Debian's, or those under the prefixes in $MPICH and $OPENMPI.

install() gives alice ./mpich and ./openmpi, and for each library mpirun.NAME and, if it has mpi4py, python.NAME.
"""
import os
import shlex
from pathlib import Path

from slurm_cluster import BIN, Site, read

# Each rank prints the size, the sum of all ranks, and how many share its node. The last one can misbehave.
PROGRAM = r"""
#include <fcntl.h>
#include <mpi.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int main(int argc, char **argv) {
    int rank, size, sum, local;
    MPI_Comm node;
    char version[MPI_MAX_LIBRARY_VERSION_STRING];
    if (argc > 1 && !strcmp(argv[1], "version")) {
        MPI_Get_library_version(version, &size);
        puts(version);
        return 0;
    }
    MPI_Init(NULL, NULL);
    MPI_Comm_rank(MPI_COMM_WORLD, &rank);
    MPI_Comm_size(MPI_COMM_WORLD, &size);
    char name[64]; /* A rank that is still in MPI_Init when another dies reports its own failure, perhaps first. */
    if (argc > 1 && size > 1) {
        snprintf(name, sizeof(name), "started-%s.%s", getenv("SLURM_JOB_ID"), getenv("SLURM_STEP_ID"));
        const int started = open(name, O_WRONLY | O_APPEND | O_CREAT, 0600);
        write(started, "x", 1);
        while (lseek(started, 0, SEEK_END) < size) usleep(10000);
    }
    const char *fault = argc > 1 && rank == size - 1 ? argv[1] : "";
    if (!strcmp(fault, "abort")) MPI_Abort(MPI_COMM_WORLD, 7);
    if (!strcmp(fault, "kill")) raise(SIGKILL);
    if (!strcmp(fault, "exit")) return 0;
    if (argc > 1) pause();
    MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
    MPI_Comm_split_type(MPI_COMM_WORLD, MPI_COMM_TYPE_SHARED, 0, MPI_INFO_NULL, &node);
    MPI_Comm_size(node, &local);
    printf("%d %d %d\n", size, sum, local);
    /* MPICH over UCX and TCP hangs, also under mpirun, if a rank finalizes while another still needs its reply.
     * So each rank sends to every other, and they wait for each other outside MPI. */
    int sent[8] = {0}, received[8];
    MPI_Alltoall(sent, 1, MPI_INT, received, 1, MPI_INT, MPI_COMM_WORLD);
    char path[] = "doneXXXXXX";
    close(mkstemp(path));
    MPI_Bcast(path, sizeof(path), MPI_CHAR, 0, MPI_COMM_WORLD);
    const int done = open(path, O_WRONLY | O_APPEND);
    write(done, "x", 1);
    while (lseek(done, 0, SEEK_END) < size) usleep(10000);
    return MPI_Finalize();
}
"""
LIBRARIES = "mpich", "openmpi"
# With libfabric's sockets provider, MPICH 4.1 and 4.2 hang in MPI_Finalize, under mpirun too.
TCP = {"UCX_TLS": "tcp,self", "FI_PROVIDER": "tcp", "OMPI_MCA_btl": "tcp,self", "OMPI_MCA_pml": "ob1",
       "OMPI_MCA_mpi_yield_when_idle": "1"}


def add_command(name: str, program: str) -> None:
    (BIN / name).write_text(f'#!/bin/sh\nexec {program} "$@"\n')
    (BIN / name).chmod(0o755)


def install(site: Site) -> None:
    site.write("world.c", PROGRAM)
    for name in LIBRARIES:
        prefix = os.environ.get(name.upper())
        compiler = f"{prefix}/bin/mpicc" if prefix else f"mpicc.{name}"
        search_path = f"-Wl,-rpath,{prefix}/lib" if prefix else ""
        site.call(f"MPICH_CC=cc OMPI_CC=cc {compiler} -o {name} world.c {search_path}")
        if prefix:
            add_command(f"mpirun.{name}", f"{prefix}/bin/mpirun")
            if any(Path(prefix).glob("lib/python*/site-packages/mpi4py")):
                add_command(f"python.{name}", f"{prefix}/bin/python")
        elif name == "openmpi":
            add_command(f"python.{name}", "/usr/bin/python3")
        print("using", " ".join(site.out(f"./{name} version").splitlines()[0].split(",")[0].split()), flush=True)
        if (BIN / f"python.{name}").exists():
            version = site.out(f"python.{name} -c 'import mpi4py; print(mpi4py.__version__)'")
            print(f"using mpi4py {version} for {name}", flush=True)


def batch(site: Site, options: str, line: str, code: int = 0) -> list[str]:
    """The sorted lines of a job's output."""
    result = site.call(f"sbatch -Q -W -t 1 -o out -e err {options} --wrap {shlex.quote(line)}",
                       code=None, env=TCP, timeout=360)
    assert result.returncode == code, (line, result, read("out"), read("err"))
    return sorted(read("out").splitlines())


def expect(actual: object, wanted: object) -> None:
    assert actual == wanted, f"{actual!r} is not {wanted!r}: {read('err')}"
