"""Writes every few milliseconds, and prints "ok" or the error for each write.

In a cluster it counts in many keys, and a wrong count is an error too.

Usage: redis_py_pulse.py direct|sentinel|cluster PORT...
"""
import itertools
import sys
import time

import redis
from redis.sentinel import Sentinel

mode, *ports = sys.argv[1:]
if mode == "direct":
    client = redis.Redis("127.0.0.1", int(ports[0]))
elif mode == "cluster":
    client = redis.RedisCluster("127.0.0.1", int(ports[0]))
else:
    client = Sentinel([("127.0.0.1", int(port)) for port in ports]).master_for("mymaster")
for turn in itertools.count():
    try:
        if mode == "cluster":
            count = client.incr(f"redis-py:{turn % 100}")
            print("ok" if count == turn // 100 + 1 else f"write {turn} counted {count}", flush=True)
        else:
            client.incr("redis-py")
            print("ok", flush=True)
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        print(repr(error), flush=True)
    time.sleep(0.01)
