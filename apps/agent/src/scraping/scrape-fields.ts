/** The flags for scraping. This is the only scraping module that every agent loads. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { durationMsField } from '@ringwatch/service';
import { z } from 'zod';

const MIB = 1024 * 1024;
const DURATION_RANGE = { minMs: 100, maxMs: 86_400_000 };

export function scrapeFields() {
  const texts = z.array(z.string().min(1)).max(1_000);
  const list = (description: string) => texts.default([]).describe(description);
  return {
    prometheusConfig: z
      .string()
      .min(1)
      .optional()
      .describe('prometheus.yml whose jobs are scraped; SIGHUP reloads it'),
    skipUnsupportedJobs: z
      .boolean()
      .default(false)
      .describe('Skip the jobs of prometheus.yml that need an unsupported feature, and run the others'),
    aliases: z
      .enum(['auto', 'on', 'off'])
      .default('auto')
      .describe("Node exporter's names for this host's series; auto yields to a scraped node exporter"),
    // A URL can contain a password or a token.
    scrape: texts
      .optional()
      .meta({ description: 'Prometheus exporter to scrape: URL or JOB=URL', secret: true }),
    scrapeFile: list(
      "JSON or YAML file of targets in Prometheus' file_sd format; it may contain *, ? and [a-z]",
    ),
    optionalScrapeFile: z
      .string()
      .min(1)
      .optional()
      .describe(
        'One YAML file of targets, which may be missing or have only comments; unused if a job reads it',
      ),
    scrapeConsulService: list('Consul service whose instances are scraped'),
    scrapeConsulTag: list(
      'Tag that a Consul instance must have to be scraped; alone, it selects services too',
    ),
    scrapeConsulNode: z
      .string()
      .min(1)
      .optional()
      .meta({ description: 'Consul node to which scraping is restricted', defaultText: 'all nodes' }),
    scrapeIntervalMs: durationMsField(15_000, 'Interval between scrapes of a target', DURATION_RANGE),
    scrapeTimeoutMs: durationMsField(10_000, 'Timeout of a scrape, at most its interval', DURATION_RANGE),
    scrapeBytesMax: z
      .number()
      .int()
      .min(1)
      .max(256 * MIB)
      .default(32 * MIB)
      .describe("Maximum bytes of a target's response after decompression"),
    scrapeSamplesMax: z
      .number()
      .int()
      .min(1)
      .max(2_000_000)
      .default(200_000)
      .describe("Maximum samples in a target's response"),
  };
}

export type ScrapeConfig = z.output<z.ZodObject<ReturnType<typeof scrapeFields>>>;

/** Samples have their own folder, so they never displace reports. */
export function sampleFolderOf(dataDir: string): string {
  return join(dataDir, 'sample-buffer');
}

export function scrapesConsul({ scrapeConsulService, scrapeConsulTag }: ScrapeConfig): boolean {
  return scrapeConsulService.length + scrapeConsulTag.length > 0;
}

/** True if scraping is configured, or if an earlier run left samples to send. */
export function needsScraping(config: ScrapeConfig & { readonly dataDir: string }): boolean {
  if (config.prometheusConfig !== undefined) return true;
  if (config.scrape !== undefined || config.scrapeFile.length > 0) return true;
  if (scrapesConsul(config) || config.scrapeConsulNode !== undefined) return true;
  const folder = sampleFolderOf(config.dataDir);
  return existsSync(folder) && readdirSync(folder).length > 0;
}
