
// ---- in the page: the charts become live, marks lead to their records ----
const data = shownData(document.getElementById("report-data").textContent);
for (const figure of document.querySelectorAll("figure[data-chart]")) {
  const holder = figure.querySelector(".chart");
  holder.replaceChildren();
  const chart = echarts.init(holder, null, {renderer: "svg", width: holder.clientWidth, height: 100});
  // Drawn anew for each width: a phone that is turned has another legend.
  const draw = (width) => {
    const {option, height} = drawn(figure.dataset.chart, data, width);
    holder.style.height = `${height}px`;
    chart.resize({width, height});
    chart.setOption(option, {notMerge: true});
  };
  draw(holder.clientWidth);
  chart.on("click", (mark) => {
    if (mark.data?.fault !== undefined) location.hash = `fault-${mark.data.fault}`;
  });
  window.addEventListener("resize", () => draw(holder.clientWidth));
  window.addEventListener("beforeprint", () => draw(680));
  window.addEventListener("afterprint", () => draw(holder.clientWidth));
}
