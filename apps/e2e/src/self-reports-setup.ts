/**
 * Turns self-reports off for every process that a spec starts, because they add hosts, keys and log entries
 * at unpredictable times. The subject `alerts` keeps the product's default. Older releases ignore the
 * variable, and a flag overrides it.
 */
import { expect } from 'vitest';

if (expect.getState().testPath?.includes('/src/alerts/') !== true)
  process.env['RINGWATCH_SELF_REPORT_INTERVAL_MS'] = '0';
