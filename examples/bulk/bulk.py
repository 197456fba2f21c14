"""A module that finds card numbers on their way to many recipients.

It does not search the text itself: the module cards tells it of a number.
"""
import json
import sys


def send(kind: str, value: object = None) -> None:
    content = b"" if value is None else json.dumps(value).encode()
    sys.stdout.buffer.write(b"%s %d\n%s" % (kind.encode(), len(content), content))
    sys.stdout.buffer.flush()


def main() -> None:
    most, recipients, has_card = 0, 0, False
    while line := sys.stdin.buffer.readline():
        kind, size = line.decode().split()
        content = sys.stdin.buffer.read(int(size))
        if kind == "hello":
            most = int(json.loads(content)["settings"].get("most", "1"))
            rule = {"name": "card", "score": 5, "text": "A card number goes to many recipients."}
            send("hello", {"abi": 1, "subscribe": ["cards.found"], "rules": [rule]})
        elif kind == "envelope":
            recipients, has_card = len(json.loads(content)["to"]), False
        elif kind == "event":
            has_card = True
        elif kind == "end":
            if has_card and recipients > most:
                send("finding", {"rule": "card"})
            send("end")


if __name__ == "__main__":
    main()
