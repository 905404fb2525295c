/** The retention of a host's pages of samples, in either store. */
import { isDeepStrictEqual } from 'node:util';
import { clampLifetime } from '@ringwatch/partition';
import {
  decodePageDirectory,
  withPageLifetime,
  type CommitChanges,
  type PageEntry,
  type PageStore,
  type WindowRef,
} from '@ringwatch/samples';
import { unlessCorrupt, type LifetimeChange, type RetainedSpan } from './stored-lifetimes.ts';

/** The directories that one request reads. */
const WINDOWS_PER_READ = 256;

interface ListedWindow {
  readonly ref: WindowRef;
  readonly entries: readonly PageEntry[];
}

export async function listPageSpans(store: PageStore, hostId: string, end: number): Promise<RetainedSpan[]> {
  const spans: RetainedSpan[] = [];
  for await (const { entries } of listWindows(store, hostId, end))
    for (const { firstMs, lastMs, lifetimeSeconds, size } of entries)
      spans.push({ firstMs, lastMs, lifetimeSeconds, bytes: size });
  return spans;
}

export async function retainPages(
  store: PageStore,
  commit: CommitChanges,
  hostId: string,
  change: LifetimeChange,
): Promise<void> {
  const { reader } = store;
  // A concurrently replaced page seems unreadable, but the commit then fails and is repeated.
  const plan: Parameters<PageStore['change']>[1] = async (window) => {
    const { entries, hasLoss, isFragmented } = window.directory;
    if (entries.length === 0) return undefined;
    const unreadable: string[] = [];
    const stored = await reader.fetch(await reader.list(window.ref, entries, unreadable), unreadable);
    // A window without pages would expire at once, and its loss would no longer be reported.
    if (stored.length === 0 && (await isUnchanged(store, window.ref, entries))) return undefined;
    const pages = stored.map((page) =>
      unlessCorrupt(page, () => withPageLifetime(page, clampLifetime(page.lifetimeSeconds, change))),
    );
    return window.replace(pages, hasLoss || unreadable.length > 0, isFragmented);
  };
  for await (const { ref, entries } of listWindows(store, hostId, change.end))
    if (entries.some(({ lifetimeSeconds }) => clampLifetime(lifetimeSeconds, change) !== lifetimeSeconds))
      await store.change(ref, plan, commit);
}

async function isUnchanged(
  { backend }: PageStore,
  ref: WindowRef,
  entries: readonly PageEntry[],
): Promise<boolean> {
  const [directory] = await backend.directories([ref]);
  return isDeepStrictEqual(decodePageDirectory(directory).entries, entries);
}

async function* listWindows(
  { backend }: PageStore,
  hostId: string,
  end: number,
): AsyncGenerator<ListedWindow> {
  const all = Array.from(await backend.windows(hostId, 0, end), (window) => ({ hostId, window }));
  while (all.length > 0) {
    const refs = all.splice(0, WINDOWS_PER_READ);
    const directories = await backend.directories(refs);
    for (const [i, ref] of refs.entries())
      yield { ref, entries: decodePageDirectory(directories[i]).entries };
  }
}
