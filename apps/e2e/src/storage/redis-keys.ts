import { askRedis, type Server } from '../../../../tools/services/index.mjs';

/** Returns the keys of a kind, such as `chunks`. */
export async function listKeys({ port }: Server, kind: string): Promise<string[]> {
  return (await askRedis(port, 'keys', `monitor:${kind}:*`)).match(/monitor:\S+/g) ?? [];
}

/** The clock of Redis does not leap, so it would keep them for their whole retention. */
export async function expireRawReports(redis: Server): Promise<void> {
  await askRedis(redis.port, 'unlink', 'none', ...(await listKeys(redis, 'metrics')));
}
