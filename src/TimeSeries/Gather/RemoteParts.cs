using System.Threading.Channels;
using Trefoil.Wire.Grpc;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Calls a node.</summary>
/// <param name="question">What is asked.</param>
/// <param name="take">Takes one piece of the answer after the other; while it waits, the node does.</param>
/// <param name="stop">Nobody wants to know any more.</param>
internal delegate Task<GrpcStatus> QuestionCall(Messages.Question question, Func<Messages.Piece, ValueTask> take, CancellationToken stop);

/// <summary>An answer that another node computes. It is some pieces ahead of who reads it, never more.</summary>
internal sealed class RemoteParts : PartStream
{
    private const int PiecesAhead = 4;
    private readonly Channel<Messages.Piece> _pieces = Channel.CreateBounded<Messages.Piece>(new BoundedChannelOptions(PiecesAhead) { SingleReader = true, SingleWriter = true });
    private readonly PartReader _reader = new();
    private readonly CancellationTokenSource _stop;
    private readonly Task<GrpcStatus> _call;

    /// <param name="call">Calls the node.</param>
    /// <param name="question">What is asked.</param>
    /// <param name="news">To be called when there is something new.</param>
    /// <param name="stop">Nobody wants to know any more.</param>
    public RemoteParts(QuestionCall call, Messages.Question question, Action news, CancellationToken stop)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var ended = _stop.Token;
        async ValueTask TakeAsync(Messages.Piece piece)
        {
            await _pieces.Writer.WriteAsync(piece, ended);
            news();
        }

        // On the pool: what follows a wait must not need the thread that reads, for that one waits as well.
        _call = Task.Run(() => call(question, TakeAsync, ended), CancellationToken.None);
        _call.ContinueWith(
            _ =>
            {
                news();
                _stop.Dispose();
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    public override bool IsRemote => true;

    public override Part? Next()
    {
        while (true)
        {
            if (_reader.Next() is { } part)
            {
                return part;
            }

            if (_reader.HasFailed)
            {
                return new Part.Lost("its response is malformed: it may run another version");
            }

            // Whether the call has ended is asked first: what it brought is then here.
            var hasEnded = _call.IsCompleted;
            if (_pieces.Reader.TryRead(out var piece))
            {
                _reader.Add(piece.Data.Span);
            }
            else
            {
                return hasEnded && !_call.IsCanceled ? new Part.Lost(ReasonOf(_call.GetAwaiter().GetResult())) : null;
            }
        }
    }

    public override void Dispose()
    {
        if (!_call.IsCompleted)
        {
            try
            {
                _stop.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // It has just ended.
            }
        }
    }

    private static string ReasonOf(GrpcStatus status) => status.IsOk ? "it ended early" : status.Message.Length > 0 ? status.Message : status.Code.ToString();
}
