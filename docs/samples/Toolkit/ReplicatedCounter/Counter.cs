using Trefoil.Hosting;

internal sealed class Counter : IStateMachine
{
    public long Value { get; private set; }

    public byte[] Apply(ReadOnlySpan<byte> command) => BitConverter.GetBytes(Value += BitConverter.ToInt64(command));

    public byte[] Snapshot() => BitConverter.GetBytes(Value);

    public void Restore(ReadOnlySpan<byte> snapshot) => Value = BitConverter.ToInt64(snapshot);
}
