/** The Chinese texts of moves between clusters. */
export const chineseMoves = {
  'It has moved here. Its earlier history:': '该实例由别处迁入。此前的历史：',
  'It has moved, and continues as': '该实例已迁出，新实例为',
  'Move instances…': '迁出实例…',
  'Move instances out of cluster {id}': '从集群 {id} 迁出实例',
  'Move {n} instances out of cluster {id}': '从集群 {id} 迁出 {n} 个实例',
  'Check {n} instances of cluster {id} for a move': '检查集群 {id} 的 {n} 个实例能否迁出',
  'can move': '可迁出',
  Target: '目标',
  'Any other active cluster': '任一其他活动集群',
  'Only the process with this id': '仅限此 ID 的流程',
  'Instances that wait for a signal': '等待信号的实例',
  'Leave them': '不迁出',
  'Move them: they can miss a signal, or get it twice': '迁出：可能漏收或重复收到信号',
  'Count them': '统计数量',
  'Move them': '迁出',
  'No running root instance of this cluster matches.': '该集群没有符合条件的运行中根实例。',
  'Each pauses for a moment, and continues under a new key with all that it has called. Old keys keep working.':
    '每个实例会短暂停顿，然后连同其调用的实例以新键继续运行。旧键仍然有效。',
  'The buffered messages move, too.': '缓冲的消息也会一并迁出。',
  'asked for a move': '请求迁出',
  Headroom: '余量',
} as const;
