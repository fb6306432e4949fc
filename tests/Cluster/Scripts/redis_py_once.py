"""Counts all the time without retries, also in pipelines and by a script. Prints "ok" or what went wrong.

Usage: redis_py_once.py PORT
"""
import itertools
import sys
import time

import redis

client = redis.Redis("127.0.0.1", int(sys.argv[1]), retry_on_timeout=False, single_connection_client=True)
key = f"redis-py:{sys.argv[1]}"
sha = client.script_load("return redis.call('INCR', KEYS[1])")
for count in itertools.count(0, 4):
    try:
        counts = [client.incr(key), client.evalsha(sha, 1, key), *client.pipeline().incr(key).incr(key).execute()]
        print("ok" if counts == list(range(count + 1, count + 5)) else f"counted {counts} after {count}", flush=True)
    except redis.RedisError as error:
        print(repr(error), flush=True)
    time.sleep(0.001)
