/** Runs scenario files in etcd's format from the folders `interaction`, `quorum` and `confchange`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { confchangeRunner } from './confchange-runner.ts';
import { interactionRunner } from './interaction-runner.ts';
import { quorumRunner } from './quorum-runner.ts';
import { asExpected, comparable, parseScenario, mutated, type Directive } from './scenario.ts';

/** A scenario file and how to run it. */
export interface ScenarioFile {
  /** Relative path, such as `interaction/campaign.txt`. */
  readonly name: string;
  readonly directives: readonly Directive[];
  readonly runner: () => (directive: Directive) => string;
}

/** Result of one file. Directives after the first failure depend on it, so they count as failed. */
export interface ScenarioResult {
  readonly name: string;
  readonly passed: number;
  readonly total: number;
  /** Line number, expected output and actual output of the first failure. */
  readonly failure: string | undefined;
}

const RUNNERS = {
  interaction: interactionRunner,
  quorum: quorumRunner,
  confchange: confchangeRunner,
} as const;

/** Lists the scenario files in `folder`, sorted. Throws if a subfolder is missing or has no scenarios. */
export function scenarioFiles(folder: string): ScenarioFile[] {
  return Object.entries(RUNNERS).flatMap(([kind, runner]) => {
    const names = readdirSync(join(folder, kind)).filter((name) => name.endsWith('.txt'));
    if (names.length === 0) throw new Error(`there is no scenario in ${join(folder, kind)}`);
    return names.toSorted().map((name) => {
      const directives = parseScenario(readFileSync(join(folder, kind, name), 'utf8'));
      return { name: `${kind}/${name}`, directives, runner };
    });
  });
}

export function runScenario({ name, directives, runner }: ScenarioFile): ScenarioResult {
  const run = runner();
  for (const [passed, directive] of directives.entries()) {
    const failure = failureOf(run, directive);
    if (failure !== undefined) return { name, passed, total: directives.length, failure };
  }
  return { name, passed: directives.length, total: directives.length, failure: undefined };
}

/** Returns the file with one byte changed in the expected output of its middle directive. */
export function mutatedFile(file: ScenarioFile): ScenarioFile {
  const middle = file.directives.length >> 1;
  const directives = file.directives.map((directive, i) => (i === middle ? mutated(directive) : directive));
  return { ...file, directives };
}

function failureOf(run: (directive: Directive) => string, directive: Directive): string | undefined {
  let actual: string;
  try {
    actual = run(directive);
  } catch (error) {
    actual = `crashed: ${error instanceof Error ? error.stack : String(error)}`;
  }
  if (asExpected(directive, actual)) return undefined;
  const { line, command, expected } = directive;
  return `line ${line}: ${command}\nexpected:\n${comparable(expected)}\ngot:\n${comparable(actual)}`;
}
