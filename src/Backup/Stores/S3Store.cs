using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Xml;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Trefoil.Backup.Stores;

/// <summary>One S3 object per object, below a prefix. The server must honour <c>If-None-Match: *</c>.</summary>
internal sealed class S3Store(S3Address address, TimeProvider time) : IObjectStore
{
    private const string WriterHeader = "x-amz-meta-trefoil-writer";
    private const string Probe = ".conditional-write-probe";
    private const double SlowestBytesPerSecond = 64 * 1024;

    private readonly AmazonS3Client _client = new(address.Credentials, ConfigOf(address));
    private volatile bool _refusesOverwrites;

    public string Location { get; } = address.ToString();

    public bool HasKeptDeleted { get; private set; }

    /// <summary>How long a call may take with its retries, beyond the time that its bytes need on a slow line.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(30);

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        name = ObjectStores.Checked(name);

        // The probe stays, so that it needs no right to delete, and later runs need one request.
        if (!_refusesOverwrites && await WriteAsync(Probe, default) && await WriteAsync(Probe, default))
        {
            throw new BackupFailure($"Cannot write to {Location}: the server ignores If-None-Match on uploads, so "
                + "concurrent runs could overwrite each other. Upgrade it, or use another server or a directory.");
        }

        _refusesOverwrites = true;
        return await WriteAsync(name, content);

        Task<bool> WriteAsync(string target, ReadOnlyMemory<byte> bytes) =>
            CallAsync("write", target, (key, deadline) => PutAsync(key, bytes, "*", deadline), cancellation);
    }

    public Task ReplaceAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) => CallAsync(
        "write", ObjectStores.Checked(name), (key, deadline) => PutAsync(key, content, null, deadline), cancellation);

    public async Task<bool> ExistsAsync(string name, CancellationToken cancellation) => await CallAsync(
        "find", ObjectStores.Checked(name), (key, deadline) => HeadAsync(key, deadline.Token), cancellation) is not null;

    /// <summary>The <c>Date</c> header of an answer, which has whole seconds.</summary>
    public async Task<DateTimeOffset> NowAsync(CancellationToken cancellation)
    {
        string? date = null;
        _client.AfterResponseEvent += Note;
        try
        {
            await ListAsync(Probe[1..], cancellation).AnyAsync(cancellation);
        }
        finally
        {
            _client.AfterResponseEvent -= Note;
        }

        return DateTimeOffset.TryParse(date, CultureInfo.InvariantCulture, out var now) ? now : time.GetUtcNow();

        void Note(object sender, ResponseEventArgs answer) =>
            date = (answer as WebServiceResponseEventArgs)?.ResponseHeaders.FirstOrDefault(IsDate).Value ?? date;

        static bool IsDate(KeyValuePair<string, string> header) =>
            header.Key.Equals("Date", StringComparison.OrdinalIgnoreCase);
    }

    public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
        CallAsync("read", ObjectStores.Checked(name), GetAsync, cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string folder, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? next = null;
        do
        {
            var page = await CallAsync(
                "list",
                ObjectStores.CheckedFolder(folder),
                (key, deadline) => _client.ListObjectsV2Async(
                    new() { BucketName = address.Bucket, Prefix = key, ContinuationToken = next }, deadline.Token),
                cancellation);
            foreach (var item in page.S3Objects ?? [])
            {
                if (item.Key[address.Prefix.Length..] is var name && ObjectStores.IsName(name))
                {
                    var modified = item.LastModified?.ToUniversalTime() ?? time.GetUtcNow();
                    yield return new StoredObject(name, item.Size ?? 0, modified)
                    {
                        IsCold = item.StorageClass?.Value is "GLACIER" or "DEEP_ARCHIVE",
                    };
                }
            }

            // A listing that is taken for whole and is not would let prune delete what a backup needs.
            next = page.IsTruncated switch
            {
                false => null,
                true when !string.IsNullOrEmpty(page.NextContinuationToken) => page.NextContinuationToken,
                _ => throw new BackupFailure($"Cannot list {Location}/{folder}: the answer is incomplete. Check AWS_ENDPOINT_URL."),
            };
        }
        while (next is not null);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        CallAsync("delete", ObjectStores.Checked(name), RemoveAsync, cancellation);

    public void Dispose() => _client.Dispose();

    private static AmazonS3Config ConfigOf(S3Address address)
    {
        var config = new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = 2,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            IgnoreConfiguredEndpointUrls = true,

            // Many servers other than AWS do not know the newer checksums. Content-MD5 covers the transfer.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (address.Endpoint is { } endpoint)
        {
            (config.ServiceURL, config.AuthenticationRegion, config.ForcePathStyle) = (endpoint.AbsoluteUri, address.Region, true);
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(address.Region);
        }

        return config;
    }

    [SuppressMessage("Security", "CA5351", Justification = "The transfer checksum of S3, which Object Lock demands.")]
    private static string ContentMd5(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    private static string RemedyOf(AmazonServiceException error) => error.ErrorCode switch
    {
        "NoSuchBucket" => "the bucket does not exist. Create it first.",
        "InvalidAccessKeyId" => "the server does not know the key. Check AWS_ACCESS_KEY_ID.",
        "SignatureDoesNotMatch" => "the server refuses the signature. Check AWS_SECRET_ACCESS_KEY.",
        "ExpiredToken" or "InvalidToken" => "the server refuses the token. Renew AWS_SESSION_TOKEN.",
        "AccessDenied" => "access denied. The key needs s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject, "
            + "and with SSE-KMS also kms:Decrypt and kms:GenerateDataKey.",
        "InvalidObjectState" => "a lifecycle rule has moved it to a cold storage class, such as Glacier. Restore it there "
            + "with 'aws s3api restore-object', and keep such rules away from the repository.",
        "NotFound" => "the server answers 404 without an S3 error. Check AWS_ENDPOINT_URL.",
        "PermanentRedirect" or "AuthorizationHeaderMalformed" => "the bucket is in another region. Set AWS_REGION.",
        _ => ObjectStores.Printable($"the server answers {(int)error.StatusCode} {error.ErrorCode}: {error.Message}"),
    };

    /// <summary>
    /// The SDK sends a request again if its answer is lost, and the server then refuses it because of the first.
    /// A random mark on the object tells that case from another writer's object.
    /// </summary>
    private async Task<bool> PutAsync(
        string key, ReadOnlyMemory<byte> content, string? ifNoneMatch, CancellationTokenSource deadline)
    {
        deadline.CancelAfter(PatienceFor(content.Length));
        var bytes = MemoryMarshal.TryGetArray(content, out var array) ? array : content.ToArray();
        var mark = RandomNumberGenerator.GetHexString(32, lowercase: true);
        using var body = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
        var request = new PutObjectRequest
        {
            BucketName = address.Bucket,
            Key = key,
            InputStream = body,
            AutoCloseStream = false,
            ContentType = "application/octet-stream",
            IfNoneMatch = ifNoneMatch,
            MD5Digest = ContentMd5(content.Span),
            UseChunkEncoding = false,
            Metadata = { [WriterHeader] = mark },
        };
        try
        {
            await _client.PutObjectAsync(request, deadline.Token);
            return true;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            var found = await HeadAsync(key, deadline.Token) ?? throw new BackupFailure(
                $"{S3Address.Scheme}{address.Bucket}/{key} was deleted while it was written.", error)
            {
                IsTransient = true,
            };
            return found.Metadata[WriterHeader] == mark;
        }
    }

    private async Task<GetObjectMetadataResponse?> HeadAsync(string key, CancellationToken cancellation)
    {
        try
        {
            return await _client.GetObjectMetadataAsync(address.Bucket, key, cancellation);
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task<byte[]?> GetAsync(string key, CancellationTokenSource deadline)
    {
        try
        {
            using var response = await _client.GetObjectAsync(address.Bucket, key, deadline.Token);
            deadline.CancelAfter(PatienceFor(response.ContentLength));
            if (response.ContentLength < 0 || response.ContentLength > Array.MaxLength)
            {
                throw new BackupFailure($"{S3Address.Scheme}{address.Bucket}/{key} has no size that an object of a repository can have.");
            }

            var content = new byte[response.ContentLength];
            await response.ResponseStream.ReadExactlyAsync(content, deadline.Token);
            return content;
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    private async Task<bool> RemoveAsync(string key, CancellationTokenSource deadline)
    {
        try
        {
            var answer = await _client.DeleteObjectAsync(address.Bucket, key, deadline.Token);
            HasKeptDeleted |= answer.DeleteMarker == "true" && answer.VersionId != "null";
            return true;
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return false;
        }
    }

    private TimeSpan PatienceFor(long bytes) =>
        Patience + TimeSpan.FromSeconds(Math.Clamp(bytes, 0, int.MaxValue) / SlowestBytesPerSecond);

    private async Task<T> CallAsync<T>(
        string verb, string name, Func<string, CancellationTokenSource, Task<T>> call, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience);
        try
        {
            return await call(address.Prefix + name, deadline);
        }
        catch (Exception error) when (error is AmazonServiceException or AmazonClientException or XmlException
            or HttpRequestException or IOException or SocketException or TimeoutException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            var (reason, isTransient) = Explain(error);
            throw new BackupFailure($"Cannot {verb} {Location}/{name}: {reason}", error) { IsTransient = isTransient };
        }
    }

    private (string Reason, bool IsTransient) Explain(Exception error)
    {
        var server = address.Endpoint?.Authority ?? $"S3 in {address.Region}";
        var cause = ObjectStores.Printable(error.GetBaseException().Message);
        return error switch
        {
            AmazonUnmarshallingException { StatusCode: < HttpStatusCode.InternalServerError, InnerException: not IOException }
                or XmlException => ($"{server} does not answer as an S3 server does. Check AWS_ENDPOINT_URL.", false),

            // 409 is another conditional write of the same name that is still under way; 507 is a full disk.
            AmazonServiceException { StatusCode: >= HttpStatusCode.MultipleChoices } refusal => (
                RemedyOf(refusal),
                (int)refusal.StatusCode is 408 or 409 or 429 or (>= 500 and not (501 or 507)) || refusal.ErrorCode == "RequestTimeout"),
            { InnerException: AuthenticationException } =>
                ($"TLS with {server} failed: {cause.TrimEnd('.')}. Check AWS_ENDPOINT_URL, and that this machine trusts its CA.", false),
            OperationCanceledException or TimeoutException => ($"{server} does not answer in time.", true),
            AmazonClientException { InnerException: null } => (cause, false),
            _ => ($"{server} does not answer: {cause}", true),
        };
    }
}
