/** Generates docs/reference/breaking-changes.md. */
import { readFileSync } from 'node:fs';

interface AcceptedBreak {
  readonly surface: string;
  readonly scope?: string;
  readonly items: readonly string[];
  readonly change?: string;
  readonly replacement: string;
}

const SOURCE = 'apps/compatibility/accepted-breaks.json';
const INTRODUCTION = `# Breaking changes

\`node tools/generate.mjs\` generates this page from \`${SOURCE}\`. Do not edit it.

A program that was written for a release below must change where it uses one of that release's items.
A change of behaviour also affects programs for earlier releases. A protobuf item consists of a message, a
field number and the \`buf breaking\` rule that it violates.
`;

export function breakingChangesPage(): string {
  const text = readFileSync(new URL(`../${SOURCE}`, import.meta.url), 'utf8');
  const releases = JSON.parse(text) as Record<string, AcceptedBreak[]>;
  const sections = Object.entries(releases).map(([release, breaks]) => sectionOf(release, breaks));
  return [INTRODUCTION, ...sections].join('\n');
}

/** The releases that share a version, by commit. */
const RELEASE_NAMES: Readonly<Record<string, string>> = {
  '529322a': 'the first 0.1.0 release',
  '3ab8ab0': 'the second 0.1.0 release',
  '0eb16cb': 'the third 0.1.0 release',
};

function sectionOf(release: string, breaks: readonly AcceptedBreak[]): string {
  const rows = breaks.map(({ surface, scope, items, change, replacement }) => {
    if (change !== undefined) return `| ${surface} | ${change} | ${replacement} |`;
    const where = scope === undefined ? surface : `\`${scope}\``;
    return `| ${where} | ${items.map((item) => `\`${item}\``).join(', ')} | ${replacement} |`;
  });
  const header = ['| Where | Removed or changed | Replacement |', '|---|---|---|'];
  return [`## Since ${RELEASE_NAMES[release] ?? release}`, '', ...header, ...rows, ''].join('\n');
}
