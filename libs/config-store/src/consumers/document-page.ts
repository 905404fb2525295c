/** Search and paging over the documents of a family. */

export interface PageRequest {
  /** Text that the key or the JSON value must contain, in any case. */
  readonly find: string;
  /** Starts at 1. A page past the end returns the last page. */
  readonly page: number;
  readonly size: number;
}

export function pageOfDocuments<D extends { readonly key: string; readonly value?: unknown }>(
  all: readonly D[],
  { find, page: wanted, size }: PageRequest,
): { documents: D[]; total: number; matching: number; page: number; pages: number } {
  const text = find.trim().toLowerCase();
  const found = all.filter(({ key, value }) =>
    `${key} ${JSON.stringify(value)}`.toLowerCase().includes(text),
  );
  const pages = Math.max(1, Math.ceil(found.length / size));
  const page = Math.min(wanted, pages);
  const documents = found.slice((page - 1) * size, page * size);
  return { documents, total: all.length, matching: found.length, page, pages };
}
