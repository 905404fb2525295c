/** Runs before each spec. Only the subjects `alerts` and `defaults` keep self-reports on. */
import { expect } from 'vitest';
import { turnOffSelfReports } from './system.ts';

if (!/\/src\/(alerts|defaults)\//.test(expect.getState().testPath ?? '')) turnOffSelfReports();
// These subjects count or time queries and reads of the store, to which the built-in rules would add.
if (/\/src\/(prometheus|query|storage|timed)\//.test(expect.getState().testPath ?? ''))
  process.env['RINGWATCH_EVALUATE_RULES'] = 'false';
// Specs write documents with example addresses, which config-sync must not probe. A flag overrides this.
process.env['RINGWATCH_STORAGE_DISCOVERY'] = 'false';
