"""Commands send no request by themselves, and what src/admin builds is built nowhere else."""
import re

import common

SENDING = re.compile(r"\b(RW_API_[A-Z_]+|rw_cluster_backoff|rw_cluster_call|rw_conn_call)\b")
REQUEST = re.compile(r"\bstruct rw_(\w+)_request\b")
BUILDER = re.compile(r"rw_admin_request\(\s*arena,\s+RW_API_(\w+)")
CALLERS = ("src/backup", "src/cli", "src/client", "src/health", "src/broker/rpc",
           "src/broker/balancing", "src/collect")
# Producers and consumers send these too, in forms of their own.
OF_ALL_CLIENTS = {"api_versions", "metadata", "init_producer_id", "offset_fetch"}


def main() -> None:
    top = common.root()
    found = common.Findings()
    built = {name.lower(): path for path in common.files(top, (".c",), ("src/admin",))
             for name in BUILDER.findall(common.read(top, path))}
    for path in common.files(top, (".c", ".h"), CALLERS):
        code = common.code_only(common.read(top, path))
        for m in SENDING.finditer(code if path.startswith(("src/cli/", "src/collect/")) else ""):
            found.add(path, common.line_of(code, m.start()),
                      f"{m[1]}: a command asks through src/client/admin")
        for m in REQUEST.finditer(code):
            if m[1] in built and m[1] not in OF_ALL_CLIENTS:
                found.add(path, common.line_of(code, m.start()),
                          f"this request has its builder in {built[m[1]]}")
    found.exit()


if __name__ == "__main__":
    main()
