"""Run commands and Python functions on a witan cluster, through its HTTPS API."""
from .client import Client
from .errors import (ApiError, JobError, LoginError, PythonVersionError, RemoteTraceback, UnavailableError,
                     WitanError)
from .executor import Executor
from .job import Job, Result

__all__ = ["ApiError", "Client", "Executor", "Job", "JobError", "LoginError", "PythonVersionError", "RemoteTraceback",
           "Result", "UnavailableError", "WitanError"]
