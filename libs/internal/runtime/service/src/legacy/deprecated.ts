/** Exports of earlier releases that have a replacement. */
import { formatHostPort } from '@ringwatch/kernel/internal/address';
import { z } from 'zod';
import { sortByUtilization } from '../limit-uses.ts';

/**
 * An optional setting that holds one URL with one of `schemes`, for example `redis`.
 * @deprecated Use `urlsField`, which also accepts a comma-separated list.
 */
export function urlField(schemes: readonly string[], description: string): z.ZodOptional<z.ZodURL> {
  const protocol = new RegExp(`^(${schemes.join('|')})$`);
  const error = `expected a URL with ${schemes.map((scheme) => `${scheme}://`).join(' or ')}`;
  return z.url({ protocol, error }).optional().describe(description);
}

/** @deprecated Use {@link formatHostPort}. */
export const authorityOf = formatHostPort;
/** @deprecated Use {@link sortByUtilization}. */
export const nearestFirst = sortByUtilization;
