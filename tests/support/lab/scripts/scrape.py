"""Requests each (client certificate, address, port, path) in a JSON list, and prints its status and body."""

import http.client
import json
import ssl
import sys

for who, address, port, path in json.loads(sys.argv[1]):
    own = f"/etc/holdfast/tls/{who}/"
    client = ssl.create_default_context(cafile=own + "ca.pem")
    client.load_cert_chain(own + "tls.crt", own + "tls.key")
    link = http.client.HTTPSConnection(address, port, context=client, timeout=20)
    try:
        link.request("GET", path)
        answer = link.getresponse()
        print(json.dumps([answer.status, answer.read().decode()]))
    except OSError as why:
        print(json.dumps([0, str(why)]))
