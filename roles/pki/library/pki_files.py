"""The host's side of the action pki_issue.

Returns the services' public keys and certificates, and writes new certificates.
"""

import tempfile
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # has a directory for each service
    "stem": {"type": "str", "required": True},  # the name of the key and certificate files without .key and .crt
    # The services. In check mode some may have no key yet.
    "services": {"type": "list", "elements": "str", "required": True},
    "write": {"type": "dict", "default": {}},  # new certificates by service
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    given, public_keys, certificates = module.params, {}, {}
    for service in given["services"]:
        key, certificate = (Path(given["directory"], service, given["stem"] + suffix) for suffix in (".key", ".crt"))
        if module.check_mode and not key.exists():
            continue
        if service in given["write"] and not module.check_mode:
            with tempfile.NamedTemporaryFile("w", dir=key.parent, prefix=".", delete=False) as new:
                new.write(given["write"][service])
            Path(new.name).chmod(0o644)
            Path(new.name).replace(certificate)
        public_key = load_pem_private_key(key.read_bytes(), None).public_key()
        public_keys[service] = public_key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        certificates[service] = certificate.read_text(errors="replace") if certificate.exists() else ""
    module.exit_json(changed=bool(given["write"]), public_keys=public_keys, certificates=certificates)


if __name__ == "__main__":
    main()
