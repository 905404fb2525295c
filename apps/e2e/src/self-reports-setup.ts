/** Runs before each spec. Only the subject `alerts` keeps self-reports on, as they are in the product. */
import { expect } from 'vitest';
import { turnOffSelfReports } from './system.ts';

if (expect.getState().testPath?.includes('/src/alerts/') !== true) turnOffSelfReports();
