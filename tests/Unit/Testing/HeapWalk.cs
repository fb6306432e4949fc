using System.Reflection;
using System.Runtime.CompilerServices;

namespace Trefoil.Unit.Testing;

/// <summary>Follows references as the garbage collector does.</summary>
internal static class HeapWalk
{
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>The objects that can be reached from one, through those that <paramref name="follows"/> accepts.</summary>
    public static IReadOnlyCollection<object> From(object root, Func<object, bool> follows)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance);
        for (var pending = new Stack<object>([root]); pending.TryPop(out var next);)
        {
            if (follows(next) && (next.GetType().IsValueType || seen.Add(next)))
            {
                PartsOf(next).OfType<object>().ToList().ForEach(pending.Push);
            }
        }

        return seen;
    }

    /// <summary>
    /// What the heap takes for these objects. Each is measured by allocating its like on this thread.
    /// </summary>
    public static long BytesOf(IEnumerable<object> objects) => objects.Sum(found =>
    {
        AllocateLike(found); // The first time, the runtime also fills its caches.
        var before = GC.GetAllocatedBytesForCurrentThread();
        GC.KeepAlive(AllocateLike(found));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    });

    private static object AllocateLike(object found) => found switch
    {
        string text => new string(' ', text.Length),
        Array array => Array.CreateInstanceFromArrayType(array.GetType(), array.Length),
        _ => RuntimeHelpers.GetUninitializedObject(found.GetType()),
    };

    private static IEnumerable<object?> PartsOf(object whole)
    {
        if (whole is Array array)
        {
            return HasReferences(array.GetType().GetElementType()!) ? array.Cast<object?>() : [];
        }

        return FieldsOf(whole.GetType()).Where(field => HasReferences(field.FieldType))
            .Select(field => field.GetValue(whole));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Own).Concat(FieldsOf(type.BaseType));

    private static bool HasReferences(Type type) => !type.IsPrimitive && !type.IsPointer
        && (!type.IsValueType || FieldsOf(type).Any(field => HasReferences(field.FieldType)));
}
