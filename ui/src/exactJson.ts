/** Parses JSON. An integer that a double would round becomes a bigint, where the browser reveals its digits. */
export function parseExact<T>(text: string): T {
  return JSON.parse(text, (_, value: unknown, context?: { source?: string }) => {
    const source = context?.source ?? "";
    return typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value;
  }) as T;
}
