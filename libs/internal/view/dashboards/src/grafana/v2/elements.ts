/** Rewrites the panels and variables of schema V2 in the classic schema. */
import { lookUp, type Json } from '../json.ts';
import type { Option } from '../option.ts';

/** The keys under which a variable's query has its text. */
const QUERY_KEYS = ['query', '__legacyStringValue', 'expr'] as const;
const HIDE = { dontHide: 0, hideLabel: 1, hideVariable: 2, inControlsMenu: 3 };
const SORT = {
  disabled: 0,
  alphabeticalAsc: 1,
  alphabeticalDesc: 2,
  numericalAsc: 3,
  numericalDesc: 4,
  alphabeticalCaseInsensitiveAsc: 5,
  alphabeticalCaseInsensitiveDesc: 6,
  naturalAsc: 7,
  naturalDesc: 8,
};

/** Moves the members of an object, so that the classic converter reports the unknown ones. */
function moveMembers(parent: Option, ...except: string[]): Json {
  const members = parent.members().filter(({ name }) => !except.includes(name));
  return Object.fromEntries(members.map((member) => [member.name, member.move()]));
}

/** v2alpha1 names a plugin in `kind`, and later versions in `group`. */
function readPlugin(resource: Option): string | undefined {
  const kind = resource.at('kind').text();
  resource.deactivate('version', 'labels');
  return resource.at('group').text() ?? (kind === 'DataQuery' ? undefined : kind);
}

function readDataSource(query: Option): Json {
  return { type: readPlugin(query), uid: query.at('datasource.name').move() };
}

export function rewritePanel(element: Option): Json {
  const spec = element.at('spec');
  const data = spec.at('data.spec');
  element.deactivate('kind', 'spec.data.kind');
  return {
    ...moveMembers(spec, 'data', 'vizConfig'),
    ...moveMembers(spec.at('vizConfig.spec')),
    ...moveMembers(data.at('queryOptions')),
    type: readPlugin(spec.at('vizConfig')),
    targets: data.at('queries').items().map(rewriteQuery),
    transformations: data
      .at('transformations')
      .items()
      .map((each) => ({ id: readPlugin(each), ...moveMembers(each.at('spec')) })),
  };
}

function rewriteQuery(query: Option): Json {
  query.deactivate('kind');
  return {
    datasource: readDataSource(query.at('spec.query')),
    ...moveMembers(query.at('spec.query.spec')),
    ...moveMembers(query.at('spec'), 'query', 'hidden'),
    hide: query.at('spec.hidden').move(),
  };
}

export function rewriteVariable(variable: Option): Json {
  const spec = variable.at('spec');
  const kind = variable.at('kind').text();
  const { hide, sort, enabledValue, disabledValue, ...rest } = moveMembers(spec, 'query');
  const common = {
    ...rest,
    type: kind === 'TextVariable' ? 'textbox' : kind?.replace(/Variable$/, '').toLowerCase(),
    hide: lookUp(HIDE, hide) ?? hide,
    sort: lookUp(SORT, sort) ?? sort,
  };
  switch (kind) {
    case 'QueryVariable': {
      const inner = spec.at('query.spec');
      const query = {
        ...moveMembers(inner, ...QUERY_KEYS),
        query: spec.at('query').text() ?? inner.at(...QUERY_KEYS).move(),
      };
      return { datasource: readDataSource(spec.at('query')), ...common, query };
    }
    case 'DatasourceVariable':
      return { ...common, query: rest.pluginId };
    case 'SwitchVariable': {
      const options = [{ value: disabledValue ?? 'false' }, { value: enabledValue ?? 'true' }];
      return { ...common, options, current: { value: rest.current } };
    }
    case 'AdhocVariable':
    case 'GroupByVariable':
      return { datasource: variable.at('group').isSet ? readDataSource(variable) : undefined, ...common };
    default:
      return { ...common, query: spec.at('query').move() };
  }
}
