"""Calls a node's health service and Ping, knowing only what reflection tells. Usage: grpc_standard_client.py PORT"""
import sys

import grpc
from google.protobuf import descriptor_pool, empty_pb2, message_factory, unknown_fields

channel = grpc.insecure_channel(f"127.0.0.1:{sys.argv[1]}")
pool = descriptor_pool.DescriptorPool()
factory = message_factory.MessageFactory(pool)


def fields(message, number):
    """The values of one field of a serialized message."""
    found = unknown_fields.UnknownFieldSet(empty_pb2.Empty.FromString(message))
    return [field.data for field in found if field.field_number == number]


def reflect(version, number, text):
    """Sends a ServerReflectionRequest with one short string field."""
    call = channel.stream_stream(f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo")
    request = bytes([number << 3 | 2, len(text)]) + text.encode()
    return list(call(iter([request]), timeout=20))[0]


def method(service, name, kind):
    described = pool.FindServiceByName(service).methods_by_name[name]
    request, response = factory.GetPrototype(described.input_type), factory.GetPrototype(described.output_type)
    call = kind(f"/{service}/{name}", request.SerializeToString, response.FromString)
    return lambda **values: call(request(**values), timeout=20)


for version in ("v1", "v1alpha"):
    listed = fields(reflect(version, 7, "*"), 6)[0]
    services = [fields(service, 1)[0].decode() for service in fields(listed, 1)]
    print(version, *services)

for service in ("grpc.health.v1.Health", "stemedb.sync.v1.SyncService"):
    for file in fields(fields(reflect("v1", 4, service), 4)[0], 1):
        pool.AddSerializedFile(file)

check = method("grpc.health.v1.Health", "Check", channel.unary_unary)
print("node", str(check()).strip())
print("sync", str(check(service="stemedb.sync.v1.SyncService")).strip())
try:
    check(service="other")
except grpc.RpcError as error:
    print("other", error.code().name)
watch = method("grpc.health.v1.Health", "Watch", channel.unary_stream)()
print("watch", str(next(watch)).strip())
watch.cancel()
print("ping", len(method("stemedb.sync.v1.SyncService", "Ping", channel.unary_unary)(node_id=bytes(16)).node_id))
