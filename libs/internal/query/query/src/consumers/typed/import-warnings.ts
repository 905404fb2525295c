/** Explains why a query of reports has no data of a host that sends imported series. */
import { HostSource, type Host, type Warnings } from '@ringwatch/contracts';

/**
 * @param hosts the queried hosts.
 * @returns the reply, with a warning if a host has no reports, or may have an unmatched metric as a series.
 */
export function withImportWarning<T extends { readonly warnings?: Warnings | undefined }>(
  reply: T,
  hosts: readonly Host[],
): T {
  const messages = reply.warnings?.messages ?? [];
  const affected = hosts.filter(
    ({ source }) => source === HostSource.SAMPLES || (source === HostSource.BOTH && messages.length > 0),
  );
  const [first] = affected;
  if (first === undefined) return reply;
  const more = affected.length > 1 ? ` and ${affected.length - 1} more` : '';
  const warning =
    'this query returns only reports, and omits the imported series of host ' +
    `${JSON.stringify(first.hostId)}${more}; query those with PromQL`;
  return { ...reply, warnings: { messages: [warning, ...messages] } };
}
