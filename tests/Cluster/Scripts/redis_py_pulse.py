"""Writes every few milliseconds, and prints "ok" or the error for each write.

Usage: redis_py_pulse.py direct|sentinel PORT...
"""
import sys
import time

import redis
from redis.sentinel import Sentinel

mode, *ports = sys.argv[1:]
if mode == "direct":
    client = redis.Redis("127.0.0.1", int(ports[0]))
else:
    client = Sentinel([("127.0.0.1", int(port)) for port in ports]).master_for("mymaster")
while True:
    try:
        client.incr("redis-py")
        print("ok", flush=True)
    except redis.RedisError as error:
        print(repr(error), flush=True)
    time.sleep(0.01)
