/** Rewrites the pages of a host's samples or rollups without the deleted series, one window at a time. */
import { Fault } from '@ringwatch/kernel';
import { maskPage, maskRollupPage, type Mask } from '@ringwatch/partition';
import {
  decodePageDirectory,
  type CommitChanges,
  type EncodedPage,
  type PageStore,
} from '@ringwatch/samples';
import { toRange } from './series-step.ts';

export interface PageDeletion {
  readonly store: PageStore;
  readonly commit: CommitChanges;
  readonly pause: () => Promise<void> | undefined;
  readonly isRollups: boolean;
}

type Plan = Parameters<PageStore['change']>[1];

/** The directories that one request reads. Most windows are left after a look at their schemas. */
const WINDOWS_PER_READ = 256;

export async function deletePages(deletion: PageDeletion, hostId: string, mask: Mask): Promise<void> {
  const { store, commit, pause } = deletion;
  const { start, end } = toRange(mask.span);
  const all = Array.from(await store.backend.windows(hostId, start, end), (window) => ({ hostId, window }));
  while (all.length > 0) {
    const refs = all.splice(0, WINDOWS_PER_READ);
    const directories = await store.backend.directories(refs);
    for (const [i, ref] of refs.entries()) {
      const entries = decodePageDirectory(directories[i]).entries.filter((entry) => mask.touches(entry));
      const unreadable: string[] = [];
      const listed = await store.reader.list(ref, entries, unreadable);
      // A concurrent merge may have removed a schema, and the window is then read again.
      const mayChange =
        unreadable.length > 0 || listed.some(({ schema, entry }) => mask.mayChange(schema, entry));
      if (mayChange) await store.change(ref, planWindow(deletion, mask), commit);
      await pause();
    }
  }
}

/** A concurrently replaced page seems unreadable, but the commit then fails and is repeated. */
function planWindow({ store: { reader }, isRollups, pause }: PageDeletion, mask: Mask): Plan {
  return async (window) => {
    const { entries, hasLoss, isFragmented } = window.directory;
    const unreadable: string[] = [];
    const pages: EncodedPage[] = [];
    let hasChanged = false;
    for (const page of await reader.fetch(await reader.list(window.ref, entries, unreadable), unreadable)) {
      try {
        const masked = isRollups ? maskRollupPage(mask, page) : maskPage(mask, page);
        hasChanged ||= masked !== undefined;
        pages.push(...(masked ?? [page]));
      } catch (error) {
        if (!(error instanceof Fault) || error.code !== 'data_loss') throw error;
        unreadable.push(error.detail);
      }
      await pause();
    }
    if (!hasChanged && unreadable.length === 0) return undefined;
    return window.replace(pages, hasLoss || unreadable.length > 0, isFragmented);
  };
}
