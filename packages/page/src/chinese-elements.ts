/** The Chinese names of elements that have no name of their own. */
export const chineseElements = {
  'Start event': '开始事件',
  'End event': '结束事件',
  Activity: '活动',
} as const;
