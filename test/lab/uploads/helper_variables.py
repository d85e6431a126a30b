"""The variables with which a worker runs witan-files. See sched/shared/proto/files/job_files.h."""
import hashlib
import os


def blob_id(content: bytes) -> str:
    return f"{hashlib.blake2b(content, digest_size=32).hexdigest()}-{len(content)}-0"


def for_upload(upload_id: str) -> dict[str, str]:
    return {"WITAN_FILES": "p-", "WITAN_FILES_HASHES": f"{upload_id} -", "PATH": os.defpath}


def for_input(input_id: str) -> dict[str, str]:
    return {"WITAN_FILES": "-i", "WITAN_FILES_HASHES": f"- {input_id}", "PATH": os.defpath}
