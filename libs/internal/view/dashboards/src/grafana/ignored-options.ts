/**
 * The options of Grafana that the import drops without a note. An option belongs here only if the reader
 * loses no value, series, name, link or status colour with it.
 *
 * A key names the scopes, and an entry a path with everything inside it. `{a,b}` is either name, `*` is any
 * name, and `=` limits the entry to certain values.
 */
type OptionList = Readonly<Record<string, readonly string[]>>;

const FIELD = '{fieldConfig,options.fieldOptions}.*';
const READINGS = 'panel:{stat,gauge,bargauge,piechart}';
const SINGLESTAT = 'panel:{singlestat,grafana-singlestat-panel}';
const TIMELINE = 'panel:{state-timeline,status-history}';
const TABLE = 'panel:{table,table-old}';

/** Sizes, positions, palettes, and the layout of controls, legends and tooltips, which the page decides. */
const COSMETIC: OptionList = {
  dashboard: [
    '{style,graphTooltip,sharedCrosshair,cursorSync,hideControls,liveNow,preload}',
    '{weekStart,fiscalYearStartMonth}',
    'timepicker.{hidden,refresh_intervals,time_options,quick_ranges}',
    'timeSettings.{hideTimepicker,autoRefreshIntervals,quickRanges,weekStart,fiscalYearStartMonth}',
    'links.{icon,asDropdown,placement}',
  ],
  row: ['titleSize'],
  variable: ['placeholder'],
  'panel:*': [
    '{transparent,hideTimeOverride,minSpan}',
    'links.{icon,asDropdown}',
    'options.legend.{placement,width}',
    'options.tooltip.{mode,sort,hideZeros,maxHeight,maxWidth}',
    'options.tooltipOptions.mode',
    `${FIELD}.custom.{lineWidth,pointSize,showPoints,gradientMode,lineStyle.dash,hideFrom.tooltip}`,
    `${FIELD}.custom.{barAlignment,barWidthFactor,barMaxWidth}`,
    `${FIELD}.custom.lineInterpolation={linear,smooth}`,
    `${FIELD}.custom.axisPlacement={auto,left,hidden}`,
    'options.legend.displayMode={list,table}',
    `${FIELD}.custom.{axisBorderShow,axisColorMode,axisGridShow,axisWidth,scaleDistribution.log}`,
    `${FIELD}.custom.{align,width,minWidth,wrapText,wrapHeaderText}`,
    `${FIELD}.custom.cellOptions.{mode,valueDisplayMode,wrapText}`,
  ],
  [READINGS]: [
    'options.{orientation,justifyMode,wideLayout,sizing,text.titleSize,text.valueSize}',
    'options.{minVizHeight,minVizWidth,maxVizHeight,namePlacement,displayMode,valueMode,showUnfilled}',
    'options.{showThresholdLabels,showThresholdMarkers,percentChangeColorMode}',
    'options.legend.{displayMode,showLegend}',
  ],
  // The legend of a pie always has the name, the value and the share of each slice.
  'panel:piechart': ['options.{pieType,displayLabels,legend.values}'],
  'panel:grafana-piechart-panel': [
    '{pieType,legendType,breakPoint,fontSize,strokeWidth,combine.label}',
    'legend.{show,values,percentage,header,sideWidth}',
  ],
  [TABLE]: [
    'options.{cellHeight,showHeader,showTypeIcons,enablePagination,footer.enablePagination}',
    '{fontSize,pageSize,scroll,showHeader,styles.align,styles.dateFormat}',
  ],
  [TIMELINE]: [
    'options.{alignValue,rowHeight,colWidth,showValue,mergeValues,perPage}',
    'options.legend.{displayMode,showLegend}',
  ],
  'panel:heatmap': [
    'options.{cellGap,cellRadius,showValue,legend.show,exemplars.color,rowsFrame.layout}',
    'options.color.{mode,scheme,fill,scale,exponent,steps,reverse}',
    'options.tooltip.{show,showColorScale,yHistogram}',
    'options.yAxis.{axisPlacement,axisWidth}',
    '{cards,highlightCards,hideZeroBuckets,yBucketBound,legend.show,xAxis.show,yAxis.show}',
    'color.{mode,cardColor,colorScale,colorScheme,exponent}',
    'tooltip.{show,showHistogram}',
  ],
  'panel:graph': [
    '{points,seriesOverrides.points}',
    '{linewidth,pointradius,dashLength,spaceLength,fillGradient,xaxis.show,yaxes.show,yaxes.decimals}',
    'legend.{alignAsTable,rightSide,sideWidth}',
    'tooltip.{shared,sort,msResolution}',
    'seriesOverrides.{linewidth,pointradius,dashLength,spaceLength,fillGradient,zindex,hideTooltip}',
    // A threshold is drawn as a line, without a shaded side.
    'thresholds.{fill,line,op,fillColor}',
  ],
  [SINGLESTAT]: [
    '{valueFontSize,prefixFontSize,postfixFontSize,colorPrefix,colorPostfix}',
    'sparkline.{fillColor,lineColor,full}',
    'gauge.{thresholdLabels,thresholdMarkers}',
  ],
  'panel:text': ['options.code.{language,showLineNumbers,showMiniMap}'],
  'panel:dashlist': ['options.{showHeadings,showFolderNames}', 'headings'],
};

/** Identifiers, caches, the state of Grafana's editors, and options that the panel's type does not read. */
const WITHOUT_EFFECT: OptionList = {
  dashboard: [
    '{id,version,revision,iteration,schemaVersion,gnetId,editable,originalTitle}',
    '{__requires,__inputs,__elements,templating.enable,annotations.enable}',
    'timepicker.{collapse,enable,notice,now,status,type}',
  ],
  row: [
    '{id,editable,datasource,targets,fieldConfig,repeatDirection,repeatIteration,scopedVars,pluginVersion}',
  ],
  variable: [
    '{id,index,global,state,error,rootStateKey,queryValue,definition,options,current.text,current.selected}',
    '{current.isNone,current.tags,allFormat,multiFormat,refresh_on_load}',
    '{useTags,tags,tagsQuery,tagValuesQuery}',
    'query.{refId,qryType}',
  ],
  'panel:*': [
    '{id,pluginVersion,editable,error,isNew,renderer,cacheTimeout,queryCachingTTL}',
    '{repeatIteration,scopedVars,libraryPanel,w,h}',
    'targets.{editorMode,disableTextWrap,fullMetaSearch,includeNullMetadata,useBackend,metric,step,key}',
    'targets.{calculatedInterval,datasourceErrors,errors,prometheusLink}',
    'fieldConfig.overrides.{__systemRef,matcher.options.prefix,matcher.options.readOnly}',
    `${FIELD}.{mappings.id,mappings.op,thresholds.steps.index}`,
    'options.legend.{asTable,isVisible}',
  ],
  // Generators and migrations leave the options of the old graph in panels of other types.
  'panel:{timeseries,stat,gauge,bargauge,piechart,table,table-old,singlestat,text}': [
    '{aliasColors,bars,dashLength,dashes,fill,fillGradient,legend,lines,linewidth,percentage,pointradius}',
    '{points,seriesOverrides,spaceLength,stack,steppedLine,tooltip,xaxis,yaxes}',
  ],
  'panel:{timeseries,stat,gauge,bargauge,piechart,table,table-old,text}': [
    '{nullPointMode,thresholds,format,decimals}',
  ],
  'panel:{gauge,bargauge,piechart,table,timeseries}': ['options.{graphMode,colorMode}'],
  'panel:piechart': ['{pieType,legendType,valueName,breakPoint,combine,fontSize,strokeWidth}'],
  'panel:{text,alertlist,dashlist}': ['{targets,fieldConfig,interval,maxDataPoints}'],
  'panel:graph': ['{hiddenSeries,options.alertThreshold,xaxis.values}'],
  [SINGLESTAT]: ['{mappingTypes,valueMaps.op,options.legend.showLegend}'],
  [TABLE]: ['columns.text', 'options.legend.showLegend'],
};

/** Values that turn a missing feature off, or that ask for the behaviour that the page always has. */
const BUILT_IN: OptionList = {
  dashboard: ['timezone={browser,default}', 'time.to=now', 'refresh=false'],
  // The page keeps all options current, and every Prometheus data source stands for ringwatch.
  variable: ['{refresh,datasource,allowCustomValue,regexApplyTo}', 'skipUrlSync=false', 'valuesFormat=csv'],
  'panel:*': [
    '{datasource,targets.datasource}',
    'targets.exemplar=false',
    'transformations.topic=series',
    'transformations.options.includeTimeField=false',
    'options.showPercentChange=false',
    `${FIELD}.{fieldMinMax,filterable,links.oneClick}=false`,
    `${FIELD}.unitScale=true`,
    `${FIELD}.color.seriesBy={last,lastNotNull}`,
    `${FIELD}.custom.{insertNulls,showValues,filterable,inspect,cellOptions.applyToRow}=false`,
  ],
  'panel:piechart': ['options.sort=desc'],
  'panel:grafana-piechart-panel': ['combine.threshold=0', 'nullPointMode=connected'],
  [TABLE]: ['options.frameIndex=0', `${FIELD}.fieldMinMax=true`, 'styles.{sanitize,preserveFormat}=false'],
  [SINGLESTAT]: ['nullPointMode={connected,null}'],
  'panel:heatmap': [
    '{options.yAxis.reverse,reverseYBuckets}=false',
    'options.filterValues.le=1e-9',
    'yAxis.logBase=1',
  ],
  'panel:graph': ['tooltip.value_type=individual', 'yaxis.align=false', 'thresholds.yaxis=left'],
  'panel:text': ['{mode,options.mode}={markdown,html}'],
  'panel:alertlist': [
    'options.{dashboardAlerts,showInactiveAlerts,stateFilter.normal,stateFilter.inactive}=false',
    // Only the rules that Grafana evaluates have these states.
    'options.stateFilter.{error,noData,recovering}',
    'options.groupMode=default',
    'options.viewMode=list',
    'options.sortOrder=1',
  ],
  'panel:dashlist': ['{options.showStarred,options.showRecentlyViewed,starred,recent}=false'],
};

const RULES = [COSMETIC, WITHOUT_EFFECT, BUILT_IN]
  .flatMap((list) => Object.entries(list))
  .map(([scopes, entries]) => ({
    scopes: new RegExp(`^${toPattern(scopes)}$`),
    options: new RegExp(entries.map(toEntryPattern).join('|')),
  }));

function toEntryPattern(entry: string): string {
  return `^${toPattern(entry)}${entry.includes('=') ? '$' : '[.=]'}`;
}

function toPattern(entry: string): string {
  const replacements: Record<string, string> = { '{': '(?:', ',': '|', '}': ')', '.': '\\.', '*': '[^.]*' };
  return entry.replaceAll(/[{,}.*]/g, (character) => replacements[character] ?? '');
}

export function isIgnored(scope: string, path: string, value: string): boolean {
  // AngularJS added this key to the items of any list.
  if (path.endsWith('$$hashKey')) return true;
  return RULES.some(({ scopes, options }) => scopes.test(scope) && options.test(`${path}=${value}`));
}
