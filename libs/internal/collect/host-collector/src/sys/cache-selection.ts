/** Maximum uses of a cached selection. It must expire, because an interface can gain a master later. */
export const CACHE_USES_MAX = 60;

/** Caches the result of `select` while the names stay the same, so that sysfs is rarely read. */
export function cacheSelection(
  select: (names: readonly string[]) => ReadonlySet<string>,
): (names: readonly string[]) => ReadonlySet<string> {
  let cachedKey: string | undefined;
  let selection: ReadonlySet<string> = new Set();
  let uses = 0;
  return (names) => {
    const key = names.join('\n');
    if (key !== cachedKey || uses >= CACHE_USES_MAX) {
      selection = select(names);
      cachedKey = key;
      uses = 0;
    }
    uses++;
    return selection;
  };
}
