// @ts-check
// Removes the class members that carry no compatibility promise (decision 0068). The compiler's
// `stripInternal` cannot do this, because our libraries compile against each other's declarations.
import ts from 'typescript';

const TAG = 'internal';

/**
 * Returns a source or declaration file without the class members that have the internal tag. Line numbers
 * are unchanged, so a declaration map stays valid.
 * @param {string} text
 * @returns {string}
 */
export function stripInternalMembers(text) {
  if (!text.includes(`@${TAG}`)) return text;
  const file = ts.createSourceFile('module.ts', text, ts.ScriptTarget.Latest, true);
  let result = '';
  let copiedUntil = 0;
  /** @param {ts.Node} node */
  const visit = (node) => {
    const isInternal = ts.isClassElement(node) && ts.getJSDocTags(node).some(isInternalTag);
    if (!isInternal) {
      ts.forEachChild(node, visit);
      return;
    }
    const start = node.getStart(file, true);
    result += text.slice(copiedUntil, start);
    result += text.slice(start, node.end).replaceAll(/[^\n]/g, '');
    copiedUntil = node.end;
  };
  visit(file);
  return result + text.slice(copiedUntil);
}

/** @param {ts.JSDocTag} tag */
function isInternalTag(tag) {
  return tag.tagName.text === TAG;
}
