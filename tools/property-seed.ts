/**
 * A Vitest setup file. It seeds the property tests that set no seed, so that their inputs are repeatable, and
 * sets their default number of cases.
 */
import * as fc from 'fast-check';
import { caseCount } from './services/seeds.mjs';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1), numRuns: caseCount(100) });
