/** Generates docs/reference/breaking-changes.md and docs/internals/changed-exports.md. */
import { readFileSync } from 'node:fs';

interface AcceptedBreak {
  readonly surface: string;
  readonly scope?: string;
  readonly items: readonly string[];
  readonly change?: string;
  readonly replacement: string;
}

const SOURCE = 'apps/compatibility/accepted-breaks.json';
const NOTICE = `\`node tools/generate.mjs\` generates this page from \`${SOURCE}\`. Do not edit it.`;

const BREAKING_CHANGES = `# Breaking changes

${NOTICE}

A script or program that was written for a release below may be affected by that section and by all sections
above it. [Changed exports](../internals/changed-exports.md) lists the changes of libraries and of protobuf
messages.
`;

const CHANGED_EXPORTS = `# Changed exports

${NOTICE}

A program that was compiled against a release below must change where it uses one of that release's items. A
protobuf item consists of a message, a field number and the \`buf breaking\` rule that it violates.
[Breaking changes](../reference/breaking-changes.md) lists the changes of behaviour, routes and metrics.
`;

/** The surfaces that concern only the authors of programs that are built on ringwatch's packages. */
const COMPILED_SURFACES: ReadonlySet<string> = new Set(['exports', 'protobuf']);

/** The releases that share a version, by commit. */
const RELEASE_NAMES: Readonly<Record<string, string>> = {
  '529322a': 'the first 0.1.0 release',
  '3ab8ab0': 'the second 0.1.0 release',
  '0eb16cb': 'the third 0.1.0 release',
};

export function breakingChangesPage(): string {
  return formatPage(BREAKING_CHANGES, ({ surface }) => !COMPILED_SURFACES.has(surface));
}

export function changedExportsPage(): string {
  return formatPage(CHANGED_EXPORTS, ({ surface }) => COMPILED_SURFACES.has(surface));
}

function formatPage(introduction: string, isListed: (accepted: AcceptedBreak) => boolean): string {
  const text = readFileSync(new URL(`../${SOURCE}`, import.meta.url), 'utf8');
  const releases = JSON.parse(text) as Record<string, AcceptedBreak[]>;
  const sections = [introduction];
  for (const [release, breaks] of Object.entries(releases)) {
    const listed = breaks.filter(isListed);
    if (listed.length > 0) sections.push(formatSection(release, listed));
  }
  return sections.join('\n');
}

function formatSection(release: string, breaks: readonly AcceptedBreak[]): string {
  const rows = breaks.map((accepted) => `| ${describeChange(accepted)} | ${accepted.replacement} |`);
  const header = ['| Removed or changed | Replacement |', '|---|---|'];
  return [`## Since ${RELEASE_NAMES[release] ?? release}`, '', ...header, ...rows, ''].join('\n');
}

function describeChange({ surface, scope, items, change }: AcceptedBreak): string {
  if (change !== undefined) return change;
  const where = scope === undefined ? surface : `\`${scope}\``;
  return `${where}: ${items.map((item) => `\`${item}\``).join(', ')}`;
}
