"""Prints what Python's package email reads in each message of a folder, with both of its policies: a line of JSON each."""

import contextlib
import email
import email.policy
import email.utils
import json
import pathlib
import sys
from email.message import Message


def find_authors(message: Message) -> list[str]:
    field = message["From"]
    if hasattr(field, "addresses"):
        return [address.addr_spec for address in field.addresses]
    return [email.utils.parseaddr(str(field))[1]]


def read(path: pathlib.Path) -> dict[str, object]:
    names: list[str] = []
    contents: list[str] = []
    authors: list[str] = []
    for policy in email.policy.compat32, email.policy.default:
        # The package raises errors of many kinds at broken fields. A program then shows nothing.
        with contextlib.suppress(Exception):
            message = email.message_from_bytes(path.read_bytes(), policy=policy)
            with contextlib.suppress(Exception):
                authors += find_authors(message)
            for part in message.walk():
                names.append(str(part.get_filename("")).strip())
                content = part.get_payload(decode=True)
                if isinstance(content, bytes):
                    contents.append(content.decode("latin-1"))
    return {"file": str(path), "names": names, "contents": contents, "authors": authors}


if __name__ == "__main__":
    for file in pathlib.Path(sys.argv[1]).iterdir():
        print(json.dumps(read(file)))
