-- Runs the script in the global `source` and describes its results, or its error, on one line.
local function show(value)
  if type(value) == "number" then
    return string.format("%.17g", value)
  elseif type(value) == "string" then
    return '"' .. value:gsub("[^ -~]", function(byte) return "\\" .. byte:byte() end) .. '"'
  elseif type(value) == "table" then
    local items = {}
    for key, item in pairs(value) do items[#items + 1] = show(key) .. "=" .. show(item) end
    table.sort(items)
    return "{" .. table.concat(items, ",") .. "}"
  end
  return (type(value) == "boolean" or value == nil) and tostring(value) or type(value)
end

local function describe(ok, ...)
  local values = { ... }
  for index = 1, select("#", ...) do values[index] = show(values[index]) end
  return (ok and "ok " or "error ") .. table.concat(values, " ")
end

local script, problem = loadstring(source, "@user_script")
return script and describe(pcall(script)) or describe(false, problem)
