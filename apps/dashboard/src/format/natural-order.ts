const collator = new Intl.Collator('en', { numeric: true });

/** Natural sort order: `web-2` comes before `web-10`. */
export function naturalOrder(a: string, b: string): number {
  return collator.compare(a, b);
}
