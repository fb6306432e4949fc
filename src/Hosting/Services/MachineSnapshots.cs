using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Services;

/// <summary>Connects both kinds of state machine to the files of snapshots.</summary>
internal static class MachineSnapshots
{
    public static Action<RaftSnapshotWriter> Capture(IStateMachine? machine)
    {
        if (machine is IStreamingStateMachine streaming)
        {
            var write = streaming.CaptureSnapshot();
            return file => SynchronousCall.Run(write, new Output(file));
        }

        // The array may be the state itself, which later commands change.
        byte[] bytes = [.. machine?.Snapshot() ?? []];
        return file => file.Append(bytes);
    }

    public static void Restore(IStateMachine machine, SnapshotData snapshot, long offset)
    {
        if (machine is IStreamingStateMachine streaming)
        {
            SynchronousCall.Run(streaming.Restore, new Input(snapshot, offset));
        }
        else if (snapshot.Length > Array.MaxLength)
        {
            throw new IOException("The snapshot is too large for an array. Implement IStreamingStateMachine.");
        }
        else
        {
            machine.Restore(snapshot.Read(offset, (int)(snapshot.Length - offset)).Span);
        }
    }

    /// <summary>Refuses an <c>async void</c> function, which would return with a part of the snapshot.</summary>
    private sealed class SynchronousCall : SynchronizationContext
    {
        public static void Run(Action<Stream> call, Stream stream)
        {
            var before = Current;
            SetSynchronizationContext(new SynchronousCall());
            try
            {
                call(stream);
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        public override void OperationStarted() => throw new InvalidOperationException(
            "A function that writes or restores a snapshot must not be async. It has its own thread, so let it block.");
    }

    private abstract class Sequential : Stream
    {
        public override bool CanRead => false;

        public override bool CanWrite => false;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => Seek(value, default); }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer) => throw new NotSupportedException();
    }

    private sealed class Output(RaftSnapshotWriter file) : Sequential
    {
        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer) => file.Append(buffer);

        public override void WriteByte(byte value) => file.Append([value]);
    }

    private sealed class Input(SnapshotData snapshot, long start) : Sequential
    {
        private readonly byte[] _block = new byte[Math.Min(snapshot.Length, SnapshotData.BlockBytes)];
        private ReadOnlyMemory<byte> _unread;
        private long _position;

        public override bool CanRead => true;

        public override long Length => snapshot.Length - start;

        public override long Position => _position;

        public override int ReadByte()
        {
            Span<byte> one = [0];
            return Read(one) == 1 ? one[0] : -1;
        }

        /// <summary>Fills the buffer unless the data ends, as a file does.</summary>
        public override int Read(Span<byte> buffer)
        {
            var total = (int)Math.Min(buffer.Length, Length - _position);
            for (buffer = buffer[..total]; !buffer.IsEmpty;)
            {
                if (_unread.IsEmpty)
                {
                    var skipped = (int)((start + _position) % SnapshotData.BlockBytes);
                    _unread = _block.AsMemory(skipped..snapshot.ReadBlocks(start + _position - skipped, _block));
                }

                var count = Math.Min(buffer.Length, _unread.Length);
                _unread.Span[..count].CopyTo(buffer);
                buffer = buffer[count..];
                (_unread, _position) = (_unread[count..], _position + count);
            }

            return total;
        }
    }
}
