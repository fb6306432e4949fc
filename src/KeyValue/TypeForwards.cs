using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Persistence;
using Trefoil.KeyValue.Store;
using Trefoil.KeyValue.Values;

// Programs compiled against a release look for these types in this assembly.
[assembly: TypeForwardedTo(typeof(KeyRecovery))]
[assembly: TypeForwardedTo(typeof(KeyStorage))]
[assembly: TypeForwardedTo(typeof(KeyStorageOptions))]
[assembly: TypeForwardedTo(typeof(KeyStorageResult))]
[assembly: TypeForwardedTo(typeof(SavePoint))]
[assembly: TypeForwardedTo(typeof(SyncPolicies))]
[assembly: TypeForwardedTo(typeof(SyncPolicy))]
[assembly: TypeForwardedTo(typeof(Keyspace))]
[assembly: TypeForwardedTo(typeof(SlotTable))]
[assembly: TypeForwardedTo(typeof(EntryType))]
[assembly: TypeForwardedTo(typeof(IntegerText))]
