"""Calls the simulator's model of how long results are kept, test/sim/retention_model.h."""
import ctypes
import enum
import time

import cluster

NO_INPUT = -1
Outcome = enum.IntEnum("Outcome", "SUCCEEDED FAILED CANCELLED", start=0)
Verdict = enum.IntEnum("Verdict", "NOT_ENDED NEEDED COPIED UNKNOWN CACHE", start=0)


class Model:
    def __init__(self, directory, output_keep_s):
        library = directory / "retention_model.so"
        cluster.run("cc", "-shared", "-fPIC", "-o", library, cluster.ROOT / "test/sim/retention_model.c")
        self.library = ctypes.CDLL(str(library))
        self.library.model_reset(ctypes.c_double(output_keep_s))
        self.submit = self.library.model_submit
        self.download = self.library.model_download
        self.delete = self.library.model_delete

    def end(self, job, outcome):
        self.library.model_end(job, outcome, ctypes.c_double(time.monotonic()))

    def verdict(self, job):
        return Verdict(self.library.model_verdict(job, ctypes.c_double(time.monotonic())))
