"""Celery with the server as its broker and result backend. Usage: celery_tasks.py BROKER_URL BACKEND_URL"""

import os
import subprocess
import sys

from celery import Celery, Task, chain, chord

PATIENCE = 60

# These would override the arguments, and the worker refuses the value of NO_COLOR that the test runner sets.
for name in [name for name in os.environ if name.startswith("CELERY_") or name == "NO_COLOR"]:
    del os.environ[name]

app = Celery("tasks", broker=sys.argv[1], backend=sys.argv[2])


@app.task(name="add")
def add(a: int, b: int) -> int:
    return a + b


@app.task(name="total")
def total(numbers: list[int]) -> int:
    return sum(numbers)


@app.task(name="pid", queue="other", acks_late=True)
def pid() -> int:
    return os.getpid()


@app.task(name="stubborn", bind=True, max_retries=2)
def stubborn(task: Task) -> None:
    raise task.retry(exc=ValueError(f"attempt {task.request.retries + 1}"), countdown=0)


def use(worker: int) -> None:
    assert add.delay(2, 3).get(PATIENCE) == 5
    assert pid.delay().get(PATIENCE) == worker
    assert chain(add.s(1, 2), add.s(3), add.s(4))().get(PATIENCE) == 10
    assert chord(add.s(n, n) for n in range(10))(total.s()).get(PATIENCE) == 90

    failed = stubborn.delay()
    assert repr(failed.get(PATIENCE, propagate=False)) == "ValueError('attempt 3')"
    assert failed.state == "FAILURE"

    # Remote control is a broadcast over pub/sub.
    assert app.control.ping(timeout=PATIENCE, limit=1) == [{"worker@test": {"ok": "pong"}}]


def main() -> None:
    if sys.argv[3:] == ["worker"]:
        app.worker_main(["worker", "--pool=solo", "-n", "worker@test", "-Q", "celery,other", "--without-mingle"])
        return

    with subprocess.Popen([sys.executable, *sys.argv, "worker"], stdout=sys.stderr) as worker:
        try:
            use(worker.pid)
        finally:
            worker.kill()
    print("ok")


main()
