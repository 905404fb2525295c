export { discoverConsul, type ConsulDiscoveryOptions } from './discovery/consul-discovery.ts';
export { discoverFiles, type FileDiscoveryOptions } from './discovery/file-discovery.ts';
export { reportTargets } from './listing/report-targets.ts';
export type { TargetHealth } from './listing/target-report.ts';
export type { ScrapeOptions } from './scrape-loop.ts';
export { Scraper } from './scraper.ts';
export type { Scrape } from './target-series.ts';
export { targetOfUrl, type Discovery, type Target, type TargetDefaults } from './target.ts';
export { fileTargetsOf } from './discovery/target-file.ts';
