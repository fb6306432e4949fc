-- Runs once in each state, as Lua 5.4, with the native libraries. Scripts reach only what is put into `globals`.
local base, coroutine, debug, math, os, string, table = ...
local error, next, select, setmetatable, type = base.error, base.next, base.select, base.setmetatable, base.type
local prelude = {
  collectgarbage = base.collectgarbage,
  create = coroutine.create,
  format = string.format,
  inext = base.ipairs({}),
  rawnext = next,
  wrap = coroutine.wrap,
}

function prelude.kill() error("killed", 0) end
debug.sethook(prelude.kill, "", 1000000)

-- A host function fails by leaving this box to be closed.
prelude.box = setmetatable({ false }, {
  __close = function(box)
    local value = box[1]
    box[1] = false
    error(value, 0)
  end,
})

-- Read-only tables are empty views. The functions with raw access look their contents up here.
local views = setmetatable({}, { __mode = "k" })
prelude.views = views

local function refuse() error("Attempt to modify a readonly table", 2) end

local function readonly(contents)
  local view = setmetatable({}, { __index = contents, __newindex = refuse, __metatable = false })
  views[view] = contents
  return view
end
prelude.readonly = readonly

local strict = {
  __index = function(_, name)
    if type(name) == "number" then
      name = string.format("%.14g", name)
    elseif type(name) ~= "string" then
      error("Second argument to luaProtectedTableError must be a string or number", 2)
    end
    error("Script attempted to access nonexistent global variable '" .. name .. "'", 2)
  end,
}

local globals = setmetatable({}, strict)
local environment = readonly(globals)
local environmentMeta = debug.getmetatable(environment)
environmentMeta.__metatable = readonly(strict)
prelude.globals = globals
debug.getregistry()[2] = environment

function prelude.useglobals(contents)
  environmentMeta.__index = setmetatable(contents, strict)
  views[environment] = contents
end

-- What host functions cannot do themselves, because it may raise an error.
function prelude.index(t, key) return t[key] end
function prelude.less(a, b) return a < b end

function prelude.resetcollector()
  base.collectgarbage("restart")
  base.collectgarbage("incremental", 200, 100)
end

local function expect(kind, value, position, name)
  if type(value) ~= kind then
    error(string.format("bad argument #%d to '%s' (%s expected, got %s)", position, name, kind, type(value)), 3)
  end
end

function prelude.next(t, key)
  if type(t) ~= "table" then expect("table", t, 1, "next") end
  -- The native function does not find the key 1 when given 1.0.
  if key and type(key) == "number" then key = math.tointeger(key) or key end
  return next(views[t] or t, key)
end

local function foreach(t, visit)
  expect("table", t, 1, "foreach")
  expect("function", visit, 2, "foreach")
  for key, value in next, views[t] or t do
    local result = visit(key, value)
    if result ~= nil then return result end
  end
end

local function foreachi(t, visit)
  expect("table", t, 1, "foreachi")
  expect("function", visit, 2, "foreachi")
  for index = 1.0, base.rawlen(t) do
    local result = visit(index, base.rawget(t, index))
    if result ~= nil then return result end
  end
end

local function length(value)
  if type(value) == "table" then return base.rawlen(value) + 0.0 end
  if type(value) == "string" then return #value + 0.0 end
  error("attempt to get length of a " .. type(value) .. " value", 2)
end

local function arguments(...) return { n = select("#", ...) + 0.0, ... } end

local function gotomethod(object)
  local method = object["goto"]
  return function(...) return method(object, ...) end
end

local function three(iterator, state, first) return iterator, state, first end

-- Runs a rewritten chunk, which returns the script.
function prelude.link(chunk) return chunk(prelude.concat, length, arguments, gotomethod, three) end

local function resumed(ok, ...)
  if ok then return ok, ... end
  return ok, prelude.translate((...))
end

local function running()
  local thread, ismain = coroutine.running()
  return not ismain and thread or nil
end

local function allow(target, source, names)
  for name in string.gmatch(names, "%S+") do target[name] = source[name] end
  return target
end

-- Completes the libraries that the host has put into `globals`, and seals them.
function prelude.seal(stringMeta)
  allow(globals, base, "rawequal type")
  allow(globals.coroutine, coroutine, "status yield")
  allow(globals.math, math, "abs acos asin cos deg exp huge pi rad sin sqrt tan")
  allow(globals.string, string, "dump")
  globals.os = allow({}, os, "clock")
  globals.coroutine.resume = function(...) return resumed(coroutine.resume(...)) end
  globals.coroutine.running = running
  globals.table.foreach, globals.table.foreachi = foreach, foreachi
  globals.next = prelude.next
  stringMeta.__index = globals.string
  for name, value in next, globals do
    if type(value) == "table" then globals[name] = readonly(value) end
  end
  globals._G, globals._VERSION = environment, "Lua 5.1"
  stringMeta.__metatable = readonly({ __index = globals.string })
  debug.setmetatable("", stringMeta)
end

return prelude
