#!/usr/bin/env python3
"""C for Protocol Buffers: gen_proto.py OUTDIR ROOT FILE... (the files' names start at ROOT; several
roots are joined by colons).

Writes NAME.pb-c.c and NAME.pb-c.h for each file, and descriptors.c with the files as reflection
hands them out. protobuf-c 1.4 refuses proto3's `optional`, so it is given copies in which such a
field is alone in a oneof named has_FIELD, which is the same on the wire.
"""

import os
import re
import subprocess
import sys
import tempfile

OPTIONS = """
import "protobuf-c/protobuf-c.proto";
option (pb_c_file).c_package = "Pb";
option (pb_c_file).const_strings = true;
option (pb_c_file).gen_pack_helpers = false;
"""


def for_protobuf_c(text: str) -> str:
    text = re.sub(r"^service \w+ \{.*?^\}", "", text, flags=re.M | re.S)
    text = re.sub(r'^import ".*/', 'import "', text, flags=re.M)
    text = re.sub(r"^ *optional (\w+ (\w+) = \d+;)", r"oneof has_\2 { \1 }", text, flags=re.M)
    return text + OPTIONS


def main() -> None:
    out, roots, names = os.path.abspath(sys.argv[1]), sys.argv[2], sys.argv[3:]
    with tempfile.TemporaryDirectory() as copies:
        for name in names:
            paths = (os.path.join(root, name) for root in roots.split(":"))
            with open(next(filter(os.path.exists, paths)), encoding="utf-8") as f:
                text = for_protobuf_c(f.read())
            with open(os.path.join(copies, os.path.basename(name)), "w", encoding="utf-8") as f:
                f.write(text)
        subprocess.run(["protoc", "--c_out", out, *sorted(os.listdir(copies))],
                       cwd=copies, check=True)
        path = os.path.join(copies, "set")
        subprocess.run(["protoc", "-I", roots, "--include_source_info", "-o", path, *names],
                       check=True)
        with open(path, "rb") as binary:
            descriptors = binary.read()
    with open(os.path.join(out, "descriptors.c"), "w", encoding="ascii") as f:
        f.write("#include <stddef.h>\nconst unsigned char rw_rpc_files[] = {%s};\n"
                "const size_t rw_rpc_files_size = sizeof(rw_rpc_files);\n"
                % ",".join(map(str, descriptors)))


main()
