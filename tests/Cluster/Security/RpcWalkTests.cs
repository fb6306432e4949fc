using System.Security.Cryptography;
using System.Text;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Reflection.V1;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Security;
using Xunit;
using static Grpc.Core.StatusCode;

namespace Trefoil.Cluster.Security;

/// <summary>Calls every method that a node's reflection lists. One that is not named here must be for nodes only.</summary>
public sealed class RpcWalkTests
{
    private const string Password = "walk password";
    private const string Sync = "/stemedb.sync.v1.SyncService/";

    private static readonly string[] Reads = [Sync + "ExchangeRoots", Sync + "FetchAssertions", Sync + "Ping", Sync + "GetLeaves"];
    private static readonly Marshaller<byte[]> Bytes = new(bytes => bytes, bytes => bytes);

    [Fact]
    public async Task With_certificates_and_users_each_caller_gets_only_its_methods()
    {
        using var certs = await PeerCerts.CreateAsync();
        var (users, map) = (Path.Combine(certs.Root, "users"), Path.Combine(certs.Root, "cluster.toml"));
        PrivateFile.Write(users, """
            user reader on >r claims:read:
            user writer on >w claims:write:
            user scoped on >s claims:read,write:app/ db:read,write:
            """);
        File.WriteAllText(map, $"""
            node_id = "one"
            [[nodes]]
            id = "one"
            address = "127.0.0.1:8086"
            shards = [{string.Join(", ", Enumerable.Range(0, 16))}]
            """);
        using var nodes = new SeededNodes(
            "serve", 1, seeds: 0, "--cluster-file", map, "--users-file", users, "--certs-dir", certs.Node,
            "--requirepass", Password, "--timeseries", "true");
        await SeededNodes.StartAsync(nodes.All);
        using var client = Channel($"https://{nodes[0].Rpc}", certs.Handler());
        using var certified = Channel($"https://{nodes[0].Rpc}", certs.Handler(asNode: true));
        var (paths, secret) = (await PathsAsync(client), Encoding.UTF8.GetBytes(File.ReadAllText(certs.SecretFile).Trim()));

        await WalkCommonAsync(client, paths);
        await WalkAsync(client, paths, _ => Basic("reader", "r"), read: OK, write: PermissionDenied);
        await WalkAsync(client, paths, _ => Basic("writer", "w"), read: PermissionDenied, write: OK);
        await WalkAsync(client, paths, _ => Basic("scoped", "s"), read: PermissionDenied, write: PermissionDenied);
        await WalkAsync(client, paths, path => Proof(secret, path));
        await WalkAsync(certified, paths, _ => []);
        await WalkAsync(certified, paths, path => Proof([1], path));
        await WalkAsync(certified, paths.Where(IsTrefoils), path => Proof(secret, path), OK, OK, OK);

        using var plain = Channel($"http://{nodes[0].Rpc}", certs.Handler());
        Assert.Equal(Aborted, await CallAsync(plain, Reads[0], Proof(secret, Reads[0])));
        await nodes[0].LogsAsync("it is plaintext, and tls_mode is require");
        await nodes[0].LogsAsync($"audit: refused user=- address=127.0.0.1 action=\"gRPC {Sync}Gossip\"");
        Assert.DoesNotContain(Password, nodes[0].Log);
    }

    [Fact]
    public async Task With_a_password_and_no_secret_nodes_prove_the_password()
    {
        using var nodes = new SeededNodes("start", 2, seeds: 2, "--requirepass", Password);
        await SeededNodes.StartAsync(nodes.All);
        using var client = Channel($"http://{nodes[0].Rpc}", new() { UseProxy = false });
        var (paths, key) = (await PathsAsync(client), SHA256.HashData(Encoding.UTF8.GetBytes(Password)));
        Assert.True(paths.Remove("/trefoil.conditions.v1.Conditions/Introduce")); // Only static clusters serve it.

        await WalkCommonAsync(client, paths);
        await WalkAsync(client, paths.Where(IsTrefoils), path => Proof(key, path), OK, OK, OK);
    }

    private static bool IsTrefoils(string path) => !path.StartsWith("/grpc.", StringComparison.Ordinal);

    private static GrpcChannel Channel(string address, SocketsHttpHandler handler) =>
        GrpcChannel.ForAddress(address, new() { HttpClient = new(handler), DisposeHttpClient = true });

    private static Metadata Authorization(string value) => new() { { "authorization", value } };

    private static Metadata Basic(string user, string password) =>
        Authorization("Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    /// <summary>For the empty message.</summary>
    private static Metadata Proof(byte[] secret, string path) => new()
    {
        {
            "trefoil-proof", Convert.ToBase64String(
                HMACSHA256.HashData(HMACSHA256.HashData(secret, "trefoil call"u8), Encoding.UTF8.GetBytes(path + '\0')))
        },
    };

    private static async Task WalkCommonAsync(GrpcChannel channel, List<string> paths)
    {
        await WalkAsync(channel, paths, _ => []);
        await WalkAsync(channel, paths, _ => Basic("default", "wrong"));
        await WalkAsync(channel, paths, _ => Authorization("Bearer wrong"));
        await WalkAsync(channel, paths, _ => Authorization("Basic !"));
        await WalkAsync(channel, paths, path => Proof([], path));
        await WalkAsync(channel, paths, _ => Basic("default", Password), read: OK, write: OK);
        await WalkAsync(channel, paths, _ => Authorization($"Bearer {Password}"), read: OK, write: OK);
    }

    /// <summary>OK stands for any answer of the method itself, which may dislike an empty message.</summary>
    private static async Task WalkAsync(
        GrpcChannel channel, IEnumerable<string> paths, Func<string, Metadata> headers,
        StatusCode read = Unauthenticated, StatusCode write = Unauthenticated, StatusCode others = Unauthenticated)
    {
        foreach (var path in paths)
        {
            var expected = path.StartsWith("/grpc.health.", StringComparison.Ordinal) ? OK
                : Reads.Contains(path) || path.StartsWith("/grpc.reflection.", StringComparison.Ordinal) ? read
                : path == Sync + "Gossip" ? write
                : others;
            var code = await CallAsync(channel, path, headers(path));
            Assert.Equal($"{path} {expected}", $"{path} {(code is InvalidArgument or FailedPrecondition or NotFound or Unavailable ? OK : code)}");
        }
    }

    private static async Task<StatusCode> CallAsync(GrpcChannel channel, string path, Metadata headers)
    {
        var method = new Method<byte[], byte[]>(MethodType.ServerStreaming, path.Split('/')[1], path.Split('/')[2], Bytes, Bytes);
        using var deadline = new CancellationTokenSource(SeededNodes.Deadline);
        try
        {
            using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(method, null, new(headers), []);
            await call.ResponseStream.MoveNext(deadline.Token);
            return OK;
        }
        catch (RpcException error)
        {
            return error.Status.DebugException is null ? error.StatusCode : Aborted; // the connection failed
        }
    }

    /// <summary>Waits for the last service, since the models add theirs while the node starts.</summary>
    private static Task<List<string>> PathsAsync(GrpcChannel channel) => Eventually.See("reflection", "all services", async () =>
    {
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(Basic("default", Password));
        List<string> paths = [];
        foreach (var name in (await AskAsync(new() { ListServices = "" })).ListServicesResponse.Service.Select(service => service.Name))
        {
            var files = (await AskAsync(new() { FileContainingSymbol = name })).FileDescriptorResponse.FileDescriptorProto;
            paths.AddRange(files.Select(FileDescriptorProto.Parser.ParseFrom)
                .SelectMany(file => file.Service.Where(service => $"{file.Package}.{service.Name}" == name))
                .SelectMany(service => service.Method, (_, method) => $"/{name}/{method.Name}"));
        }

        // Declared by the library, and not served.
        return paths.FindAll(path => path != "/grpc.health.v1.Health/List");

        async Task<ServerReflectionResponse> AskAsync(ServerReflectionRequest request)
        {
            await call.RequestStream.WriteAsync(request);
            await call.ResponseStream.MoveNext();
            return call.ResponseStream.Current;
        }
    }, paths => paths.Count >= 19, SeededNodes.Deadline);
}
