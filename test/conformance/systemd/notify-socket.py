"""The socket of a service manager: prints one line of JSON a message, with the sender's process id."""

import json
import socket
import struct
import sys

server = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
server.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
name = sys.argv[1]
server.bind("\0" + name[1:] if name.startswith("@") else name)
print(json.dumps({"listening": name}), flush=True)
while True:
    text, ancillary, _, _ = server.recvmsg(4096, socket.CMSG_SPACE(64))
    sender = next(
        (struct.unpack("3i", data[:12])[0] for _, kind, data in ancillary if kind == socket.SCM_CREDENTIALS), 0
    )
    if text != b"BARRIER=1":
        print(json.dumps({"pid": sender, "text": text.decode()}), flush=True)
    for _, kind, data in ancillary:
        if kind == socket.SCM_RIGHTS:  # systemd-notify waits until its descriptor is closed
            import os

            for (fd,) in struct.iter_unpack("i", data[: len(data) // 4 * 4]):
                os.close(fd)
