/**
 * Renders Markdown and HTML without inserting any markup into the page. The text is parsed into an inert
 * template, and new elements are built from a list of tags. The only copied attribute is a checked link.
 */
import { interpolateText, type Scope } from '@ringwatch/dashboards';
import { marked } from 'marked';
import { h, type ComponentChildren, type JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { Anchor, useLinks } from '../links/links.tsx';

const TAGS = new Set(
  'p div br hr b strong i em del sub sup code pre blockquote ul ol li table thead tbody tr th td'.split(' '),
);
const DROPPED = new Set('script style iframe object svg math title noscript textarea'.split(' '));
const DEPTH_MAX = 20;

export function Markdown({ text, scope }: { readonly text: string; readonly scope: Scope }): JSX.Element {
  const parsed = useMemo(() => parse(text), [text]);
  return <div class="markdown">{rebuild(parsed, scope, 0)}</div>;
}

function parse(text: string): Node {
  const template = document.createElement('template');
  try {
    template.innerHTML = withoutAttributes(marked.parse(text, { async: false }));
  } catch {
    // Thousands of nested quotations overflow the parser's stack.
    template.content.append(text);
  }
  return template.content;
}

/** Chromium reports styles and handlers as policy violations even in a template. `rebuild` is the guard. */
function withoutAttributes(html: string): string {
  return html.replaceAll(/<(\w+)(\s[^<>]*)>/g, (_, tag: string, attributes: string) => {
    const kept = attributes.match(/\s(?:href|alt)=(?:"[^"]*"|'[^']*'|\S+)/gi) ?? [];
    return `<${tag}${kept.join('')}>`;
  });
}

function rebuild(node: Node, scope: Scope, depth: number): ComponentChildren {
  if (node instanceof Text) return interpolateText(node.data, scope);
  // The fields of a form can shadow its properties.
  if (node instanceof HTMLFormElement || depth > DEPTH_MAX) return null;
  const tag = node.nodeName.toLowerCase();
  if (DROPPED.has(tag)) return null;
  if (node instanceof HTMLImageElement) return node.alt;
  const children = Array.from(node.childNodes, (child) => rebuild(child, scope, depth + 1));
  // A heading of the text is not part of the page's outline.
  if (/^h[1-6]$/.test(tag)) return <div class="h2">{children}</div>;
  const href =
    node instanceof HTMLAnchorElement && node.textContent?.trim() ? node.getAttribute('href') : null;
  if (href)
    return (
      <TextLink href={href} scope={scope}>
        {children}
      </TextLink>
    );
  return TAGS.has(tag) ? h(tag, null, ...children) : children;
}

interface TextLinkProps {
  readonly href: string;
  readonly scope: Scope;
  readonly children: ComponentChildren;
}

function TextLink({ href, scope, children }: TextLinkProps): JSX.Element {
  const expand = useLinks(scope);
  // The Markdown parser encodes the braces of a variable.
  const url = href.replaceAll(/\$%7B([\w:]+)%7D/g, '$${$1}');
  const [link] = expand([{ url, newTab: /^https?:/i.test(url) }]);
  return link ? <Anchor link={link}>{children}</Anchor> : <>{children}</>;
}
