/**
 * Code tests a cluster feature with `hasFeature`, and does not compare a cluster version with a constant. It
 * may compare two versions with each other, or with `CLUSTER_VERSION` to detect an unfinished upgrade.
 */
import ts from 'typescript';
import { lineOf, walk, type Finding, type Workspace } from './workspace.ts';

const TABLE_FILE = '/kernel/src/cluster-features.ts';
const ORDERINGS: ReadonlySet<string> = new Set(['<', '<=', '>', '>=']);
const EQUALITIES: ReadonlySet<string> = new Set(['===', '!==']);
/** A row of the table, or the released constant for a row. */
const FEATURE_VERSION =
  /^(FEATURE_VERSIONS\b|(ALERTING|PACKED_HISTORY|PARTIAL_PLACEMENT|ROUNDING|SAMPLES|STORAGE_ROUTES)_VERSION)/;
const CONSTANT = /^(?!CLUSTER_VERSION$)[A-Z\d_]+\b/;
/** In these projects, an ordered `version` belongs to a cluster or a member. Elsewhere it is a format's. */
const CLUSTER_CODE = /^apps\/|\/(cluster|cluster-node|alerting-node|operator-client)\/src\//;

export function* versionComparisons(workspace: Workspace): Generator<Finding> {
  for (const path of workspace.code) {
    if (path.endsWith(TABLE_FILE)) continue;
    const tree = workspace.tree(path);
    const comparisons: ts.Node[] = [];
    walk(tree, (node) => {
      if (ts.isBinaryExpression(node) && comparesVersion(node, path)) comparisons.push(node);
    });
    for (const node of comparisons) {
      const message = `${node.getText()}: call hasFeature with a row of FEATURE_VERSIONS instead`;
      yield { rule: 'version-comparison', path, line: lineOf(tree, node), message };
    }
  }
}

function comparesVersion({ left, operatorToken, right }: ts.BinaryExpression, path: string): boolean {
  const operator = operatorToken.getText();
  if (!ORDERINGS.has(operator) && !EQUALITIES.has(operator)) return false;
  const hasOperand = (pattern: RegExp): boolean => [left, right].some((one) => pattern.test(one.getText()));
  if (hasOperand(FEATURE_VERSION)) return true;
  if (!hasOperand(CONSTANT)) return false;
  if (hasOperand(/\bclusterVersion\b/)) return true;
  return ORDERINGS.has(operator) && CLUSTER_CODE.test(path) && hasOperand(/\bversion$/);
}
