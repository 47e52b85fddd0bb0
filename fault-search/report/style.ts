/** The report's style sheet. The filters of the event list are checkboxes, so that the page needs no script. */
export const STYLE = `
*{box-sizing:border-box}
body{font:15px/1.5 system-ui,sans-serif;margin:0 auto;padding:24px;max-width:1440px;color:#1f2328;background:#f6f8fa}
h1{font-size:26px;margin:0}h2{font-size:20px;margin:0 0 12px;overflow-wrap:anywhere}h3{font-size:17px;margin:0 0 8px;overflow-wrap:anywhere}h4{margin:24px 0 8px}
p{margin:6px 0}ul{margin:4px 0;padding-left:20px}li{overflow-wrap:anywhere}
article{border-top:1px solid #d0d7de;margin-top:16px;padding-top:16px}nav a{color:#0969da;text-decoration:none}nav>ul>li>a{font-weight:600}
header,nav,section{background:#fff;border:1px solid #d0d7de;border-radius:8px;padding:20px 24px;margin-bottom:20px}
header{border-left:8px solid #9a6700}header.passed{border-left-color:#1a7f37}header.failed{border-left-color:#cf222e}
code,pre,.events{font:12.5px/1.5 ui-monospace,SFMono-Regular,Menlo,Consolas,monospace}
pre{margin:8px 0;padding:10px 12px;background:#f6f8fa;border-radius:6px;white-space:pre-wrap;overflow-wrap:anywhere}
dl{display:grid;grid-template-columns:max-content minmax(0,1fr);gap:6px 18px;margin:0}dt{color:#59636e}dd{margin:0;overflow-wrap:anywhere}
.muted{color:#59636e;font-size:13px}summary{cursor:pointer}details{margin:8px 0}
.tag{display:inline-block;padding:0 8px;border-radius:10px;font-size:12.5px;font-weight:600;background:#ffebe9;color:#a40e26}
.tag.passed{background:#dafbe1;color:#116329}.warning .tag,.tag.inconclusive,.tag.unconfirmed,.tag.accepted,.tag.repaired{background:#fff8c5;color:#7d4e00}
.diff{padding:6px 0;max-height:480px;overflow:auto}.diff span{display:block;padding:0 12px}
.diff .removed{background:#ffebe9}.diff .added{background:#dafbe1}.diff .skipped{color:#59636e;background:#ddf4ff}
table{border-collapse:collapse;width:100%}td,th{text-align:left;vertical-align:top;padding:5px 10px 5px 0;border-top:1px solid #eaeef2}
td:first-child,td:last-child{white-space:nowrap}
.picture{overflow-x:auto}svg{width:100%;min-width:1000px;height:auto}
svg text{font:11px system-ui,sans-serif;fill:#1f2328}svg .name{font-weight:600}svg .tick{fill:#59636e;text-anchor:middle}
svg .base{stroke:#d8dee4;stroke-dasharray:2 3}svg line.fault{stroke:#cf222e;stroke-opacity:.5}svg line.violation{stroke:#1f2328}
svg a.fault circle{fill:#cf222e}svg a.fault text{fill:#a40e26}svg a.violation text{font-weight:700}
svg a.up rect{fill:#b6d4f2}svg a.leader rect{fill:#8250df}svg a.leader text{fill:#fff}svg a.paused rect{fill:#f2cc60}
svg a.step rect{fill:#eaeef2;stroke:#fff;stroke-width:2}
svg a.answered rect{fill:#2da44e;stroke:#2da44e}svg a.unknown rect{fill:#e16f24;stroke:#e16f24}
.key i{display:inline-block;width:12px;height:10px;margin:0 5px 0 14px;border-radius:2px}.key i:first-child{margin-left:0}
label{margin-right:14px;font-size:13px}
.events{margin-top:8px;border:1px solid #d0d7de;border-radius:6px;max-height:640px;overflow:auto}
.events div{display:grid;grid-template-columns:9ch 22ch minmax(0,1fr);gap:12px;padding:0 10px;white-space:pre-wrap;overflow-wrap:anywhere}
.events time{text-align:right;color:#59636e}.events b{font-weight:inherit}
.events .step{background:#eaeef2;font-weight:700}.events .fault{background:#ffebe9;color:#a40e26;font-weight:700}
.events .finding{background:#a40e26;color:#fff;font-weight:700}.events .finding time{color:#fff}
.events .change{color:#116329}.events .process{color:#6639ba}.events .read,.events .lease,.events .output{color:#59636e}
${['write', 'change', 'read', 'lease', 'output', 'early'].map((kind) => `input.${kind}:not(:checked)~.events .${kind}`).join(',')}{display:none}
.events div:target{display:grid!important;outline:2px solid #0969da;outline-offset:-2px}
@media(max-width:700px){body{padding:8px}header,nav,section{padding:14px}.events div{grid-template-columns:8ch 10ch minmax(0,1fr)}}`;
