/** Reads rpcs and metric names from their declarations. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PRODUCT_SOURCES = ['{apps,libs}/*/src/**/*.ts', 'libs/internal/*/*/src/**/*.ts'];
/** Tests, alert rules and charts name metrics without declaring them. */
const OTHER_SOURCES = ['**/*.{spec,suite}.ts', 'apps/{compatibility,dashboard,e2e}/**', '**/built-in/**'];
/** A call such as `metrics.gauge('name', …)`, and a prefixed name before its help text or its labels. */
const METRIC_DECLARATIONS = [
  /\.(?:counter|gauge|histogram)s?\(\s*'(\w+)'/g,
  /[([]\s*'((?:ringwatch|agent)_\w+)',\s*(?:'\w+ |\{)/g,
];

export function readRpcs(checkout: string): string[] {
  const paths = globSync('libs/contracts/proto/ringwatch/**/*.proto', { cwd: checkout });
  const definitions = paths.map((path) => readFileSync(join(checkout, path), 'utf8')).join('\n');
  return Array.from(definitions.matchAll(/^service (\w+) \{([^]*?)^\}/gm)).flatMap(([, service, body = '']) =>
    Array.from(body.matchAll(/^ *rpc (\w+)/gm), ([, method]) => `rpc ${service} ${method}`),
  );
}

/** Covers the metrics of optional features, which the scrape of a default process lacks. */
export function readDeclaredMetrics(checkout: string): string[] {
  return globSync(PRODUCT_SOURCES, { cwd: checkout, exclude: OTHER_SOURCES }).flatMap((path) => {
    const code = readFileSync(join(checkout, path), 'utf8');
    return METRIC_DECLARATIONS.flatMap((pattern) =>
      Array.from(code.matchAll(pattern), ([, name]) => `metric ${name}`),
    );
  });
}
