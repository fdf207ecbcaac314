"""Makes untrusted text, such as clients' keys, safe to print. Pure."""


def printable(text: str) -> str:
    """Escape text for a terminal: invisible characters become Python escapes, and a backslash is doubled.

    Two different texts never look the same because of an escape, and Ansible decodes the result in ``-e 'key="..."'``.
    """
    return "".join(
        char if char.isprintable() and char != "\\" else char.encode("unicode_escape").decode() for char in text
    )
