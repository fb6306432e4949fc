import { useEffect, useState } from "preact/hooks";

export type Theme = "light" | "dark";

const system = matchMedia("(prefers-color-scheme: dark)");
const changes = new EventTarget();
const storageKey = "trefoil.theme";
let chosen = remembered();

// Storage throws where the browser blocks site data. The choice then lasts until the page is closed.
function remembered(): Theme | null {
  try {
    const value = localStorage.getItem(storageKey);
    return value === "light" || value === "dark" ? value : null;
  } catch {
    return null;
  }
}

const current = (): Theme => chosen ?? (system.matches ? "dark" : "light");

function apply(): void {
  document.documentElement.dataset.theme = current();
  changes.dispatchEvent(new Event("change"));
}

export function toggleTheme(): void {
  chosen = current() === "dark" ? "light" : "dark";
  apply();
  try {
    localStorage.setItem(storageKey, chosen);
  } catch {
    // See remembered().
  }
}

export function useTheme(): Theme {
  const [, setTheme] = useState(current);
  useEffect(() => {
    const update = () => setTheme(current());
    changes.addEventListener("change", update);
    return () => changes.removeEventListener("change", update);
  }, []);
  return current();
}

system.addEventListener("change", apply);
apply();
