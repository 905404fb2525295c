// The subjects of the system tests. Each is a folder of apps/e2e/src and a target `e2e-SUBJECT`, whose
// `dependsOn` names the projects that its specs run.
import { readFileSync } from 'node:fs';

/** A change below these paths can affect every subject. */
const SHARED = ['apps/e2e/', 'libs/testing/', 'tools/'];

/** These subjects run the examples of the manual. */
const MANUAL_SUBJECTS = new Set(['defaults', 'manual']);

/** Every subject builds these projects first. `^build` would also bundle the apps that it does not run. */
const ALL_LIBRARIES = 'libs/*';

/** The projects of each subject, by the subject's name. */
export function e2eSubjects() {
  const { nx } = JSON.parse(readFileSync(new URL('../apps/e2e/package.json', import.meta.url), 'utf8'));
  const targets = Object.entries(nx.targets).filter(([name]) => name.startsWith('e2e-'));
  return new Map(
    targets.map(([name, { dependsOn }]) => [
      name.slice('e2e-'.length),
      dependsOn.flatMap((task) => task.projects).filter((project) => project !== ALL_LIBRARIES),
    ]),
  );
}

export function affectedSubjects(affectedProjects, changedFiles) {
  const isShared = changedFiles.some((file) => SHARED.some((path) => file.startsWith(path)));
  const isManual = changedFiles.some((file) => file.endsWith('.md'));
  return [...e2eSubjects()]
    .filter(
      ([name, projects]) =>
        isShared ||
        (isManual && MANUAL_SUBJECTS.has(name)) ||
        projects.some((project) => affectedProjects.includes(project)),
    )
    .map(([name]) => name);
}
