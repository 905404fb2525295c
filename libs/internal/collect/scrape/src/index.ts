export { discoverConsul } from './discovery/consul-discovery.ts';
export { discoverFiles } from './discovery/file-discovery.ts';
export { reportTargets } from './listing/report-targets.ts';
export { Scraper } from './scraper.ts';
export type { Scrape } from './target-series.ts';
export { targetOfUrl, type Discovery, type TargetDefaults } from './target.ts';
export { fileTargetsOf } from './discovery/target-file.ts';
export { ScrapeBatcher } from './scrape-batcher.ts';
export { reportScrapeStatus } from './scrape-status.ts';
export { NodeExporterWatch } from './node-exporter-watch.ts';
export { normalizeBound } from './series-labels.ts';
export { ScrapeLoad } from './scrape-load.ts';
export { fileChecksOf } from './checks/file-checks.ts';
export { parseSeries, parseSample, excerpt } from './exposition.ts';
export {
  type TlsSettings,
  type HttpSettings,
  sendRequest,
  readBody,
  listCredentials,
  tlsOptionsOf,
  describeError,
} from './http-client.ts';
export { proxyOfEnvironment, selectProxy, parseProxyUrl, addressOf, openTunnel } from './http-proxy.ts';
export { inCluster } from './kubernetes/kubernetes-discovery.ts';
export { listNodeNames } from './kubernetes/node-names.ts';
export { NodeRetirement } from './kubernetes/node-retirement.ts';
export { TargetDirectory } from './listing/target-directory.ts';
export { TargetListing, type TargetList } from './listing/target-listing.ts';
