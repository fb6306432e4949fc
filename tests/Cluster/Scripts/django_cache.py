"""Django's cache through django-redis. Usage: django_cache.py PORT DATABASE KEY_PREFIX"""

import sys
from concurrent.futures import ThreadPoolExecutor

import redis
from django.conf import settings
from django.core.cache import cache

PORT, DATABASE = map(int, sys.argv[1:3])
LONG = 600


def values() -> None:
    cache.set("page", {"title": "home", "hits": [1, 2]}, LONG)
    assert cache.get("page") == {"title": "home", "hits": [1, 2]}
    assert 0 < cache.ttl("page") <= LONG
    assert cache.add("page", "other") is False
    assert cache.persist("page") and cache.ttl("page") is None

    users = {f"user:{n}": n for n in range(20)}
    cache.set_many(users, LONG)
    assert cache.get_many([*users, "nobody"]) == users
    assert cache.incr("user:1", 41) == 42  # a script
    assert cache.delete_many(["user:2", "user:3", "nobody"]) == 2
    assert cache.delete_pattern("user:1*") == 11
    assert sorted(cache.iter_keys("user:*")) == [f"user:{n}" for n in (0, 4, 5, 6, 7, 8, 9)]


def locks() -> None:
    with cache.lock("report", timeout=LONG) as lock:
        assert cache.lock("report", timeout=LONG).acquire(blocking=False) is False
        assert lock.extend(LONG) and cache.ttl("report") > LONG
    assert not cache.has_key("report")

    def count(_: int) -> None:
        with cache.lock("counting", timeout=LONG, sleep=0.005):
            cache.set("count", cache.get("count", 0) + 1)

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(count, range(20)))
    assert cache.get("count") == 20


def clearing_spares_database_0() -> None:
    other = redis.Redis("127.0.0.1", PORT)
    other.set("django-neighbour", "stays")
    assert not other.exists(cache.make_key("page"))
    cache.clear()
    assert cache.get("page") is None and other.get("django-neighbour") == b"stays"


settings.configure(CACHES={"default": {
    "BACKEND": "django_redis.cache.RedisCache",
    "LOCATION": f"redis://127.0.0.1:{PORT}/{DATABASE}",
    "KEY_PREFIX": sys.argv[3],
}})
values()
locks()
if DATABASE != 0:
    clearing_spares_database_0()
print("ok")
