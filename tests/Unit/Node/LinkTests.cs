using System.Net.Sockets;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Xunit;

namespace Trefoil.Unit.Node;

public sealed class LinkTests
{
    private static readonly double[] Seconds = [0, 0.9, 1];

    private readonly Link _link = new();

    [Theory]
    [InlineData(NodeLiveness.Alive, false, false)]
    [InlineData(NodeLiveness.Alive, true, true)]
    [InlineData(NodeLiveness.Suspect, false, true)]
    [InlineData(NodeLiveness.Unknown, false, true)]
    [InlineData(NodeLiveness.Dead, true, false)]
    internal void Only_a_link_in_doubt_is_tested_and_once_a_second(NodeLiveness state, bool isDoubted, bool isTested) =>
        Assert.Equal(
            [isTested, false, isTested],
            Seconds.Select(second => _link.BeginTest(TimeSpan.FromSeconds(second), state, isDoubted, null)));

    [Theory]
    [InlineData(SocketError.TimedOut, true)]
    [InlineData(SocketError.HostUnreachable, true)]
    [InlineData(SocketError.Success, false)]
    [InlineData(SocketError.ConnectionRefused, false)]
    [InlineData(SocketError.TooManyOpenSockets, false)]
    public void A_link_is_broken_if_the_machine_does_not_answer(SocketError outcome, bool isBroken) =>
        Assert.Equal(isBroken, IsBrokenAfter(1, outcome));

    [Fact]
    public void A_broken_link_is_tested_until_it_works_even_if_the_member_is_given_up() => Assert.Equal(
        [true, true, false],
        [
            IsBrokenAfter(1, SocketError.TimedOut), IsBrokenAfter(2, SocketError.TimedOut, state: NodeLiveness.Dead),
            IsBrokenAfter(3, SocketError.Success, state: NodeLiveness.Dead),
        ]);

    [Fact]
    public void Refusals_break_a_link_only_while_the_member_answers_others() => Assert.Equal(
        [false, false, true, false],
        [
            IsBrokenAfter(1, SocketError.ConnectionRefused), IsBrokenAfter(2, SocketError.ConnectionRefused),
            IsBrokenAfter(4, SocketError.ConnectionRefused, heard: 3),
            IsBrokenAfter(5, SocketError.ConnectionRefused, heard: 3, NodeLiveness.Suspect),
        ]);

    private bool IsBrokenAfter(int second, SocketError outcome, int heard = 0, NodeLiveness state = NodeLiveness.Alive)
    {
        Assert.True(_link.BeginTest(TimeSpan.FromSeconds(second), state, isDoubted: true, TimeSpan.FromSeconds(heard)));
        _link.EndTest(TimeSpan.FromSeconds(second), outcome);
        return _link.IsBroken;
    }
}
