import { useEffect, useState } from "preact/hooks";

/** Shows that an answer in this view may miss recent writes. It stays until the user closes it or leaves the view. */
export function MarkedBanner() {
  const [warning, setWarning] = useState("");
  useEffect(() => {
    const show = (event: Event) => setWarning((event as CustomEvent<string>).detail);
    addEventListener("marked-answer", show);
    return () => removeEventListener("marked-answer", show);
  }, []);
  return warning === "" ? null : (
    <div class="banner warning" role="alert">
      <span>Warning: {warning}.</span>
      <button type="button" onClick={() => setWarning("")}>Close</button>
    </div>
  );
}
