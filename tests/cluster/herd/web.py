"""HTTP by the standard library, since the demo has no other."""
import json
import urllib.error
import urllib.request


def answer(request, timeout, context=None):
    """(status, body); (0, reason) when nobody answers."""
    try:
        with urllib.request.urlopen(request, timeout=timeout, context=context) as opened:
            return opened.status, opened.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def post(url, body, timeout=5, context=None):
    """JSON both ways. Raises an OSError unless it succeeds."""
    with urllib.request.urlopen(url, json.dumps(body).encode(), timeout, context=context) as opened:
        return json.load(opened)
