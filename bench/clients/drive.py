"""The driver for kazoo, like drive.node.ts: `drive.py kazoo <port> <workload as JSON>`. Prints its metrics as JSON."""
import gc
import json
import os
import sys
import threading
import time

from kazoo.client import KazooClient

WATCHES = 100_000
DATA = b"x" * 100
PATH = "/measured"

_, _, port, text = sys.argv
work = json.loads(text)
client = KazooClient(hosts="127.0.0.1:" + port, timeout=30)
client.start()
client.ensure_path(PATH)
client.set(PATH, DATA)


def rss_after_gc_bytes():
    gc.collect()
    with open("/proc/self/statm") as statm:
        return int(statm.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")


def repeat(start_operation, should_stop):
    """Runs a closed loop. Each completion starts the next operation on kazoo's own thread, as a pipelining client would."""
    done = 0
    left = work["outstanding"]
    finished = threading.Event()

    def next_one(result):
        nonlocal done, left
        if result is not None:
            if not result.successful():
                # kazoo only logs an exception that a callback raises, and the loop would never finish.
                print(repr(result.exception), file=sys.stderr, flush=True)
                os._exit(1)
            done += 1
        if should_stop():
            left -= 1
            if left == 0:
                finished.set()
        else:
            start_operation().rawlink(next_one)

    for _ in range(work["outstanding"]):
        next_one(None)
    finished.wait()
    return done


made = 0


def create():
    global made
    made += 1
    return client.create_async("%s/%d-%d" % (PATH, os.getpid(), made), DATA)


def watch():
    global made
    made += 1
    return client.exists_async("/nothing-%d" % made, lambda event: None)


operations = {
    "get": lambda: client.get_async(PATH),
    "set": lambda: client.set_async(PATH, DATA),
    "create": create,
}

if work["operation"] == "watches":
    before = rss_after_gc_bytes()
    start = time.monotonic()
    repeat(watch, lambda: made >= WATCHES)
    figures = {"operationsPerSecond": WATCHES / (time.monotonic() - start)}
    figures["bytesPerWatch"] = (rss_after_gc_bytes() - before) / WATCHES
else:
    for seconds in (work["warmUpSeconds"], work["seconds"]):
        end = time.monotonic() + seconds
        count = repeat(operations[work["operation"]], lambda: time.monotonic() >= end)
    figures = {"operationsPerSecond": count / work["seconds"], "bytesPerWatch": None}
print(json.dumps(figures))
os._exit(0)
