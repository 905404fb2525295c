/** A Vitest setup file. It seeds the property tests that set no seed, so that their inputs are repeatable. */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });
