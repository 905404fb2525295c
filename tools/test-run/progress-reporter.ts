import type { Reporter, Vitest } from 'vitest/node';
import { discardPassed, recordPassed } from './progress.mjs';

/**
 * Records each spec file that passes. An error outside a test may come from any file, so it discards the
 * progress of the whole suite.
 */
export function progressReporter(isFull: boolean): Reporter {
  let vitest: Vitest;
  let isCancelled = false;
  return {
    onInit(instance) {
      vitest = instance;
    },
    onTestRunStart() {
      // A cancelled run reports the remaining tests of a file as skipped.
      vitest.onCancel(() => {
        isCancelled = true;
      });
    },
    onTestModuleEnd(module) {
      if (vitest.state.getUnhandledErrors().length > 0) return discardPassed();
      if (isCancelled || module.state() !== 'passed') return;
      const passed = [...module.children.allTests('passed')];
      const skipped = [...module.children.allTests('skipped')].filter(
        ({ tags }) => isFull || !tags.includes('full'),
      );
      recordPassed({ name: module.relativeModuleId, passed: passed.length, skipped: skipped.length });
    },
    onTestRunEnd(_modules, errors) {
      if (errors.length > 0) discardPassed();
    },
  };
}
