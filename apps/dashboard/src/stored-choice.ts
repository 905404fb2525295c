/** The viewer's preferences in `localStorage`, which private windows may refuse. */

export function readChoice(key: string): string | null {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

export function storeChoice(key: string, choice: string): void {
  try {
    localStorage.setItem(key, choice);
  } catch {
    // The caller keeps the choice in memory.
  }
}
