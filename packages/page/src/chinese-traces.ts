/** The Chinese texts of the link to a trace. */
export const chineseTraces = {
  'Open trace': '查看调用链',
  'Trace not sampled': '调用链未采样',
} as const;
