namespace Trefoil.KeyValue.Commands;

/// <summary>A command table row's <c>traits</c>: flags that Trefoil uses and COMMAND does not show.</summary>
[Flags]
internal enum CommandTraits
{
    None = 0,

    /// <summary>It uses only its connection and thread-safe state. Other commands without keys run alone.</summary>
    Concurrent = 1 << 0,

    /// <summary>It runs immediately inside MULTI instead of being queued.</summary>
    Immediate = 1 << 1,

    /// <summary>It is not a write, but may change or publish something: Valkey's <c>may_replicate</c>.</summary>
    Replicated = 1 << 2,

    /// <summary>Valkey allows it in scripts, but here it would wait for another node or thread.</summary>
    Unscriptable = 1 << 3,

    /// <summary>It goes to the audit log although it is not in the ACL category <c>admin</c>.</summary>
    Audited = 1 << 4,

    /// <summary>An <c>admin</c> command that changes nothing, or that nodes send all the time.</summary>
    Unaudited = 1 << 5,

    /// <summary>A RESP2 client with subscriptions may send it.</summary>
    ForSubscribers = 1 << 6,

    /// <summary>It takes about constant time although it lacks the flag <c>fast</c>.</summary>
    Quick = 1 << 7,

    /// <summary>It inspects or ends a running script, so it waits until that ends or counts as busy.</summary>
    ControlsScripts = 1 << 8,

    /// <summary>It is no read, but its reply can repeat data many times. See <see cref="ReplyLimit"/>.</summary>
    Amplifies = 1 << 9,
}
