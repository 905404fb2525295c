/** Reads metric names, types and labels from a scrape and from the declarations in the sources. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import ts from 'typescript';
import { listProjects } from '../../../tools/services/projects.mjs';

const TEST_PROJECTS = ['compatibility', 'e2e', 'testing'];
const DECLARATION = /\.(counter|gauge|histogram)s?$/;
/** The samples of these metrics depend on what the runtime has done so far, so their labels are skipped. */
const RUNTIME_METRIC = /^(nodejs|process)_/;

/** The facts of one response of `/metrics`. */
export function scrapeFacts(app: string, text: string): string[] {
  return text
    .split(/^# TYPE /m)
    .slice(1)
    .flatMap((family) => {
      const [header = '', ...lines] = family.split('\n');
      const [name = '', type = ''] = header.split(' ');
      const samples = RUNTIME_METRIC.test(name) ? [] : lines.filter((line) => line.startsWith(name));
      const labels = samples.flatMap((line) =>
        Array.from(line.matchAll(/[{,](\w+)="/g), ([, label]) => label),
      );
      return [...factsOf(name, type, labels), `${name} is exposed by ${app}`];
    });
}

/**
 * The facts of calls such as `metrics.counter('name', help, ['label'])`. They cover what a scrape of a short
 * run lacks: the metrics of optional features, and the labels of metrics without samples.
 */
export function declaredMetricFacts(checkout: string): string[] {
  const facts: string[] = [];
  const visit = (node: ts.Node): void => {
    node.forEachChild(visit);
    if (!ts.isCallExpression(node)) return;
    const [, type] = DECLARATION.exec(node.expression.getText()) ?? [];
    const [name, , labels] = node.arguments;
    if (type === undefined || name === undefined || !ts.isStringLiteral(name)) return;
    const elements = labels !== undefined && ts.isArrayLiteralExpression(labels) ? labels.elements : [];
    const names = [...elements].filter(ts.isStringLiteral).map(({ text }) => text);
    facts.push(...factsOf(name.text, type, names));
  };
  const products = listProjects(checkout).filter((folder) => !TEST_PROJECTS.includes(basename(folder)));
  const sources = products.map((folder) => `${folder}/src/**/*.ts`);
  for (const path of globSync(sources, { cwd: checkout })) {
    if (/\.(spec|suite)\.ts$/.test(path)) continue;
    const text = readFileSync(join(checkout, path), 'utf8');
    if (/\.(counter|gauge|histogram)/.test(text))
      visit(ts.createSourceFile(path, text, ts.ScriptTarget.ESNext, true));
  }
  return facts;
}

function factsOf(name: string, type: string, labels: readonly (string | undefined)[]): string[] {
  return [name, `${name} is a ${type}`, ...labels.map((label) => `${name} has label ${label}`)];
}
