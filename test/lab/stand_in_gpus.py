"""Shell commands that give a machine or a mount namespace the files of GPU drivers. Nothing is behind the device
nodes, so opening one fails with ENXIO if the cgroup allows it, and with EPERM otherwise."""

UUIDS = [f"GPU-{n}{n}{n}{n}0000-1111-2222-3333-444455556666" for n in range(3)]
MINORS = [2, 0, 1]  # not in PCI order, as on real machines
# Prints the minor numbers of the NVIDIA GPUs that the job may open.
OPENABLE = "for n in 0 1 2; do cat /dev/nvidia$n 2>&1 | grep -q 'not permitted' || printf $n; done"


def nvidia(directory):
    """`directory` gets nvidia-smi, a driver library and a CDI file."""
    lines = ["set -e", "mount -t tmpfs none /proc/driver", f"mkdir -p {directory}/cdi", f"cd {directory}"]
    for index, (uuid, minor) in enumerate(zip(UUIDS, MINORS)):
        folder = f"/proc/driver/nvidia/gpus/0000:{index + 1:02}:00.0"
        lines += [f"mkdir -p {folder}", f"mknod -m 666 /dev/nvidia{minor} c 195 {minor}",
                  f"printf 'Model: \\t\\t NVIDIA A100 (80GB)\\nGPU UUID: \\t {uuid}\\nDevice Minor: \\t {minor}\\n"
                  f"GPU Excluded:\\t No\\n' >{folder}/information"]
    memory = "".join(f"{uuid}, 81920\\n" for uuid in UUIDS)
    devices = "".join(f"- name: \"{index}\"\n  containerEdits: {{env: [SEEN_{index}=yes]}}\n" for index in range(3))
    return "\n".join([
        *lines, "mknod -m 666 /dev/nvidiactl c 195 255",
        f"printf '#!/bin/sh\\nprintf \"{memory}\"\\n' >nvidia-smi", "chmod 755 nvidia-smi",
        "echo driver >libcuda.so.550.1", "ln -s libcuda.so.550.1 libcuda.so.1",
        f"cat >cdi/nvidia.yaml <<EOF\ncdiVersion: 0.5.0\nkind: nvidia.com/gpu\ndevices:\n{devices}containerEdits:\n"
        f"  mounts:\n  - hostPath: {directory}/libcuda.so.550.1\n    containerPath: /usr/lib/libcuda.so.550.1\nEOF"])


AMD = """set -e
mount -t tmpfs none /sys/class
mkdir -p /sys/class/kfd/kfd/topology/nodes && cd /sys/class/kfd/kfd/topology/nodes
mkdir -p 0 1/mem_banks/0 2/mem_banks/0
printf 'cpu_cores_count 8\\nsimd_count 0\\n' >0/properties
for n in 1 2; do
    printf "simd_count 416\\ngfx_target_version 90010\\ndrm_render_minor $((127 + n))\\nunique_id $((250 + n))\\n" \\
        >$n/properties
    echo 'size_in_bytes 68702699520' >$n/mem_banks/0/properties
done
"""
