"""A Debian root file system in a directory, in which commands run by chroot."""
import subprocess

from support import Shell

COMMAND_TIMEOUT_S = 1800
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}


def host(*command, **options):
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, **options).stdout


class Rootfs(Shell):
    def __init__(self, path, log):
        self.path = path
        self.log = log
        self.offline = False
        self.inherited_fds = []

    def remove(self):
        host("rm", "-rf", "--one-file-system", self.path)

    def copy_from(self, other):
        self.remove()
        host("cp", "-a", "--reflink=auto", other.path, self.path)

    def execute(self, command, user):
        """Mounts and processes end with the command. `user` is a name, or a uid without an account."""
        if user == "root":
            shell = ["sh", "-c", command]
        elif isinstance(user, int):
            shell = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "sh", "-c", command]
        else:
            shell = ["runuser", "-l", user, "-c", command]
        network = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-"] if self.offline else []
        done = subprocess.run(
            [*network, "unshare", "--pid", "--kill-child", "--mount", f"--mount-proc={self.path}/proc",
             "chroot", self.path, *shell],
            env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, errors="replace", timeout=COMMAND_TIMEOUT_S, start_new_session=True,
            pass_fds=self.inherited_fds)
        return done.returncode, done.stdout

    def forget_package_lists(self):
        """Otherwise apt tries to download witan's recommended packages, and a guest has no network."""
        self.root("rm -rf /var/lib/apt/lists/*")

    def install(self, packages):
        self.root(f"apt-get update -q && apt-get install -y --no-install-recommends {packages} && apt-get clean")
