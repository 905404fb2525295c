// Real servers for tests and for trying things out. Depends on nothing but Node.
import { startConsul } from './consul.mjs';
import { startRedis } from './redis.mjs';

export { startConsul } from './consul.mjs';
export { startConsulDataCenters, startConsulServers, startConsulWithAcls } from './consul-groups.mjs';
export { startEtcd } from './etcd.mjs';
export {
  ensureAlertmanager,
  ensureChromium,
  ensureConsul,
  ensureDeploymentTools,
  ensureEtcd,
  ensureHelm,
  ensureKubectl,
  ensureKubernetes,
  ensurePrometheusPrograms,
  ensureRedis,
  ensureGxx,
  ensureStrace,
  ensureWasmCompiler,
} from './programs.mjs';
export { startBlackboxExporter } from './blackbox-exporter.mjs';
export { createTestAuthority, startWebServer } from './checked-servers.mjs';
export { startNodeExporter } from './node-exporter.mjs';
export { startPrometheus } from './prometheus.mjs';
export { ask as askRedis, startRedisCluster, startRedisSentinel, startSentinel } from './redis-groups.mjs';
export { redisTlsSettings, startRedis } from './redis.mjs';
export { readReadmeExamples, runReadmeExamples } from './readme-examples.mjs';
export { startSeaweedFs } from './seaweedfs.mjs';
export { freePort } from './server-process.mjs';
export { testServer } from './test-server.mjs';
export { startVictoriaMetrics } from './victoria-metrics.mjs';
export { startAlertmanager } from './alertmanager.mjs';
export { startVmagent } from './vmagent.mjs';
export { startVmalert } from './vmalert.mjs';

/**
 * Provides one Redis and one Consul: those that RINGWATCH_TEST_REDIS_URL and RINGWATCH_TEST_CONSUL_URL name,
 * or new ones. `kinds` selects the servers.
 * @returns `{ redisUrl?, consulUrl?, reasons, stop() }`. An unavailable server has no URL and a line in
 * `reasons`. In CI the caller then fails; elsewhere it skips the dependent tests and prints the reason.
 */
export async function startServices(kinds = ['redis', 'consul']) {
  const [redis, consul] = await Promise.all([
    kinds.includes('redis') ? serverFor(process.env.RINGWATCH_TEST_REDIS_URL, startRedis) : {},
    kinds.includes('consul') ? serverFor(process.env.RINGWATCH_TEST_CONSUL_URL, startConsul) : {},
  ]);
  return {
    redisUrl: redis.url,
    consulUrl: consul.url,
    reasons: [redis.reason, consul.reason].filter((reason) => reason !== undefined),
    stop: async () => {
      await Promise.all([redis.stop?.(), consul.stop?.()]);
    },
  };
}

async function serverFor(url, start) {
  if (url) return { url };
  // Retry once, because another process may take the free port before the server binds it.
  return start()
    .catch(() => start())
    .catch((error) => ({ reason: error.message }));
}
export { startKubernetes } from './kubernetes.mjs';
