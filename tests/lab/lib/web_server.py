# SPDX-License-Identifier: BSD-3-Clause
"""Serves a folder over HTTP on port 80 and HTTPS on port 443: web_server.py FOLDER CERT KEY."""
import functools
import http.server
import socket
import socketserver
import ssl
import sys
import threading
import time


class Server(http.server.ThreadingHTTPServer):
    """Listens on all addresses of both IP versions."""
    address_family = socket.AF_INET6
    daemon_threads = True

    def server_bind(self):
        self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        # Not HTTPServer.server_bind(): it queries a name server, which does not exist here.
        socketserver.TCPServer.server_bind(self)
        self.server_name, self.server_port = "web", self.server_address[1]


class Handler(http.server.SimpleHTTPRequestHandler):
    """FILE?N comes with N bytes a second. If the client limited the rate, its buffers would hide a pause."""

    def copyfile(self, source, outputfile):
        rate = self.path.partition("?")[2]
        while rate and (part := source.read(int(rate) // 20)):
            outputfile.write(part)
            time.sleep(0.05)
        super().copyfile(source, outputfile)


def main(folder, certificate, key):
    """Serves until the process is killed."""
    handler = functools.partial(Handler, directory=folder)
    handler.func.protocol_version = "HTTP/1.1"
    plain = Server(("::", 80), handler)
    secure = Server(("::", 443), handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    secure.socket = context.wrap_socket(secure.socket, server_side=True,
                                        do_handshake_on_connect=False)
    threading.Thread(target=secure.serve_forever, daemon=True).start()
    plain.serve_forever()


main(*sys.argv[1:])
