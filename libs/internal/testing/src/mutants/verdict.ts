import type { PlantedBug } from './planted-bug.ts';

/** Returns why the failures of a copy do not prove that the tests find `bug`, or undefined if they do. */
export function judgeFailures(
  { expected }: Pick<PlantedBug, 'expected'>,
  failures: readonly string[],
): string | undefined {
  if (failures.length === 0) return 'NOT FOUND';
  const isOwn = failures.every((failure) => expected.violation.test(failure));
  return isOwn ? undefined : `WRONG VIOLATION: expected only ${String(expected.violation)}`;
}

/** The failure of a conformance scenario, which is given by its path below libs/raft/testdata. */
export function scenarioFailure(file: string): string {
  return `the scenario ${file} failed`;
}
