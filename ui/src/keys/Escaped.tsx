import { bytes } from "../format";

/** Escaped text. `whole` is the length in bytes of one that is truncated. */
export function Escaped({ text, whole }: { text: string; whole?: number }) {
  if (text === "") return <i class="muted">empty</i>;
  return (
    <span class="mono escaped">
      {text}
      {whole !== undefined && <i class="muted">… {bytes(whole)} in all</i>}
    </span>
  );
}
