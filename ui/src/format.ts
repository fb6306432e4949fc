const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const digits = (value: number) => String(Number(value.toPrecision(3)));

/** 12.3K */
export const count = (value: number): string => compact.format(value);

/** 12,345 */
export const exact = (value: number): string => value.toLocaleString("en");

/** 1 range, 2 ranges */
export const plural = (value: number, noun: string): string => `${exact(value)} ${noun}${value === 1 ? "" : "s"}`;

/** 1.5 MiB */
export function bytes(value: number): string {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log2(value) / 10)));
  const scaled = value / 1024 ** power;
  return `${scaled >= 100 ? Math.round(scaled) : digits(scaled)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** 250 µs, 1.2 s, 3 h 5 min */
export function duration(seconds: number): string {
  if (seconds === 0) return "0 s";
  if (seconds < 0.001) return `${digits(seconds * 1e6)} µs`;
  if (seconds < 1) return `${digits(seconds * 1e3)} ms`;
  if (seconds < 120) return `${digits(seconds)} s`;
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  if (hours === 0) return `${minutes} min`;
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** 14:05:09, local time */
export const clock = (unixMs: number): string => new Date(unixMs).toLocaleTimeString("en-GB");

/** 2026-03-01 14:05:09, local time */
export const dateTime = (unixMs: number): string => new Date(unixMs).toLocaleString("sv-SE");
