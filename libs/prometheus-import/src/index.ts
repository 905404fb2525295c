export { importHistory, type ImportPosition, type ImportProgress } from './import-history.ts';
export { ImportWriter, type ImportTarget, type WriteResult } from './import-writer.ts';
export { PrometheusSource } from './prometheus-source.ts';
export { scrapingStartMs } from './scraping-start.ts';
