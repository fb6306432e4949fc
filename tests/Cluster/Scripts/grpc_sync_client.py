"""Calls the five RPCs of stemedb.sync.v1 by a client that Python's gRPC tools generate. Usage: grpc_sync_client.py PORT HASH=DATA... (hex)

With CA_FILE and TOKEN in the environment it uses TLS and sends the token.
"""
import os, sys, tempfile, time
import grpc
from grpc_tools import protoc

here = os.path.dirname(os.path.abspath(__file__))
generated = tempfile.TemporaryDirectory()
name = "stemedb_sync_v1"
if protoc.main(["protoc", f"-I{here}", f"--python_out={generated.name}", f"--grpc_python_out={generated.name}", os.path.join(here, name + ".proto")]) != 0:
    sys.exit("the description does not compile")
sys.path.insert(0, generated.name)
messages, services = __import__(name + "_pb2"), __import__(name + "_pb2_grpc")

port = sys.argv[1]
claims = {bytes.fromhex(hash): bytes.fromhex(data) for hash, data in (pair.split("=") for pair in sys.argv[2:])}
node = bytes(range(16))
if "CA_FILE" in os.environ:
    with open(os.environ["CA_FILE"], "rb") as authority:
        channel = grpc.secure_channel(f"127.0.0.1:{port}", grpc.composite_channel_credentials(
            grpc.ssl_channel_credentials(authority.read()), grpc.access_token_call_credentials(os.environ["TOKEN"])))
else:
    channel = grpc.insecure_channel(f"127.0.0.1:{port}")
sync = services.SyncServiceStub(channel)


def refused(call, request):
    """The status of a call that must fail."""
    try:
        return f"answered {call(request, timeout=20)}"
    except grpc.RpcError as error:
        return f"{error.code().name}: {error.details()}"


def gossip(hash, data, ahead_ms=0):
    now = int(time.time() * 1000)
    return sync.Gossip(messages.GossipRequest(
        assertion_hash=hash, assertion_data=data, hlc_time=now + ahead_ms, hlc_counter=1, hlc_node_id=node), timeout=20)


pong = sync.Ping(messages.PingRequest(node_id=node), timeout=20)
print("ping", len(pong.node_id), pong.assertion_count)

for hash, data in claims.items():
    answer = gossip(hash, data)
    print("gossip", answer.accepted, answer.error)
known = next(iter(claims))
print("gossip again", gossip(known, claims[known]).accepted)
wrong = gossip(bytes(32), claims[known])
print("gossip wrong hash", wrong.accepted, wrong.error.split(":")[0])
late = gossip(bytes(32), claims[known], ahead_ms=11 * 60 * 1000)
print("gossip wrong clock", late.accepted, late.error.split(":")[0])

mine = sync.ExchangeRoots(messages.RootExchangeRequest(merkle_root=bytes(32)), timeout=20)
print("roots", len(mine.merkle_root), mine.assertion_count, mine.roots_match)
print("roots match", sync.ExchangeRoots(messages.RootExchangeRequest(merkle_root=mine.merkle_root, assertion_count=mine.assertion_count), timeout=20).roots_match)

leaves = sync.GetLeaves(messages.GetLeavesRequest(), timeout=20)
print("leaves", list(leaves.leaves) == sorted(claims), leaves.truncated)
print("leaves truncated", len(sync.GetLeaves(messages.GetLeavesRequest(max_leaves=1), timeout=20).leaves), sync.GetLeaves(messages.GetLeavesRequest(max_leaves=1), timeout=20).truncated)

fetched = sync.FetchAssertions(messages.FetchRequest(hashes=[bytes(32), *claims]), timeout=20)
print("fetch", {item.hash: item.data for item in fetched.assertions} == claims)
print("fetch too many", refused(sync.FetchAssertions, messages.FetchRequest(hashes=[bytes(32)] * 1001)))
print("fetch no hash", refused(sync.FetchAssertions, messages.FetchRequest(hashes=[b"x"])))
