/** With its envelope and in base64, a document fits Consul's limit of 512 KiB per transaction. */
export const DASHBOARD_BYTES_MAX = 220 * 1024;
/** Indented Grafana JSON is about seven times as large as its converted document. */
export const FILE_BYTES_MAX = 8 * 1024 * 1024;
/** The dashboards in one file of Kubernetes manifests. */
export const FILE_DASHBOARDS_MAX = 500;
export const PANELS_MAX = 500;
export const ROWS_MAX = 100;
export const VARIABLES_MAX = 50;
export const QUERIES_MAX = 50;
/** The links of one dashboard, panel or style. */
export const LINKS_MAX = 50;
/** The copies of one repeated row or panel. */
export const REPEATS_MAX = 50;
/** The values that one variable offers. */
export const OPTIONS_MAX = 10_000;
/** The values that the pattern of one variable filters. */
export const FILTERED_VALUES_MAX = 100_000;
/** The series of one query. */
export const QUERY_SERIES_MAX = 2_000;
/** The cells that one transformation may produce. */
export const CELLS_MAX = 5_000_000;
export const GRID_COLUMNS = 24;
export const PANEL_HEIGHT_MAX = 100;
