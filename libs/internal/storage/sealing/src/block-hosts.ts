import type { BlockInfo, BlockReader } from '@ringwatch/history-blocks';

/** Returns false only if the block is known to have none of the hosts. Undefined stands for all hosts. */
export async function mayHaveHosts(
  reader: BlockReader,
  block: BlockInfo,
  hostIds: readonly string[] | undefined,
): Promise<boolean> {
  if (hostIds === undefined) return true;
  const hosts = await reader.hosts(block).catch(() => undefined);
  return (
    hosts === undefined || hostIds.some((hostId) => hosts.imported.has(hostId) || hosts.reported.has(hostId))
  );
}
