/** Converts the links of dashboards, panels and fields. */
import { LINKS_MAX } from '../limits.ts';
import { unknownReferences } from '../links.ts';
import { linkSchema, schemaError, type Link, type TagLink } from '../schema.ts';
import { referencesOf } from '../variables/interpolate.ts';
import { keyOfTitle } from '../vocabulary.ts';
import type { Context } from './context.ts';
import type { Option } from './option.ts';

/** A dashboard, the current page, another site, or an address that a variable supplies. */
const REACHABLE = /^(\/d\/|\/dashboards(\/(?!f\/)|$)|\/$|\?|\/\/|https?:|\$|\[\[)/i;

export function convertDashboardLinks(list: Option, context: Context): (Link | TagLink)[] {
  return limitLinks(list).flatMap((link): (Link | TagLink)[] => {
    if (link.at('type').choice({ dashboards: true, link: false }) !== true) return convertLink(link, context);
    link.deactivate('url');
    return [{ tags: link.at('tags').texts(), ...readLinkOptions(link) }];
  });
}

export function convertLinks(list: Option, context: Context): Link[] {
  return limitLinks(list).flatMap((link) => convertLink(link, context));
}

function limitLinks(list: Option): Option[] {
  const links = list.items();
  for (const link of links.splice(LINKS_MAX)) link.report(`links beyond the first ${LINKS_MAX} are left out`);
  return links;
}

function readLinkOptions(link: Option): Omit<Link, 'url'> {
  return {
    title: link.at('title').text() ?? link.at('tooltip').text(),
    keepTime: link.at('keepTime').flag(),
    keepVariables: link.at('includeVars').flag(),
    newTab: link.at('targetBlank').flag(),
  };
}

function convertLink(link: Option, context: Context): Link[] {
  link.deactivate('tags', 'type');
  // Before Grafana 5, a panel's link named a dashboard by its title or its slug.
  const target = link.at('url', 'dashboard', 'dashUri');
  const given = target.text()?.trim();
  if (!given) {
    link.deactivate();
    return [];
  }
  const address = target.name === 'url' ? given : `/dashboards/${keyOfTitle(given.replace(/^db\//, ''))}`;
  const params = link.at('params').text();
  const url = params ? `${address}${address.includes('?') ? '&' : '?'}${params}` : address;
  const adapted = adaptLink({ url, ...readLinkOptions(link) }, target, context);
  if (adapted.length === 0) link.deactivate('title', 'tooltip', 'keepTime', 'includeVars', 'targetBlank');
  return adapted;
}

/** Adapts the URL to ringwatch. A link that would not work is reported at `source`, and left out. */
export function adaptLink(given: Link, source: Option, context: Context): Link[] {
  const url = withoutUnusedParams(convertCellMacros(given.url), context)
    .replace(/^(\.?\/)?(grafana\/)?d\//, '/d/')
    .replace(/^\/?dashboard\/db\//, '/dashboards/');
  const link = { ...given, url, title: given.title && convertCellMacros(given.title) };
  const subject = `the link "${(given.title ?? given.url).slice(0, 100)}"`;
  const cause = schemaError(linkSchema, link) ?? findUnreachable(url, context);
  if (cause !== undefined) {
    source.report(`${subject} is left out: ${cause}`);
    return [];
  }
  if (/^[/?]/.test(url) && /[?&](viewPanel|panelId)=/.test(url))
    source.report(`${subject} opens the whole dashboard instead of one panel`);
  return [link];
}

/** In the old table, `$__cell` is the clicked cell, and `$__cell_2` is the third cell of its row. */
function convertCellMacros(template: string): string {
  return template
    .replaceAll(/\$(__cell(?:_\d+)?)\b/g, '${$1}')
    .replaceAll(/\$\{__cell_(\d+)/g, '${__data.fields[$1]')
    .replaceAll(/\$\{__cell\b/g, '${__value.raw');
}

function findUnreachable(url: string, { variables }: Context): string | undefined {
  if (!REACHABLE.test(url)) return 'it leads to a page of Grafana';
  const [unknown] = unknownReferences(url, variables);
  return unknown && `${unknown} is not defined`;
}

/** Removes the parameters that pass on a data source, or a variable that Grafana cannot fill in either. */
function withoutUnusedParams(url: string, { variableTypes }: Context): string {
  const isUnused = (param: string): boolean =>
    referencesOf(param).some((name) => {
      if (variableTypes.has(name)) return variableTypes.get(name) === 'datasource';
      return /^(var-|\$\{)/.test(param) && !name.startsWith('__');
    });
  return url.replace(/\?([^#]*)/, (_, query: string) => {
    const kept = query.split('&').filter((param) => !isUnused(param));
    return kept.length === 0 ? '' : `?${kept.join('&')}`;
  });
}
